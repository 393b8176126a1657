package netns

import (
	"context"
	"fmt"
	"net"
	"net/netip"

	"github.com/rs/zerolog"

	"peerlab.example/peerlab/internal/network/nat"
)

// router is a NAT router: a namespace between a peer and the bridge, which is in the hub namespace.
//
//	hub: p2 ──── wan :router: lan ──── eth0 10.213.0.3 :alice
//
// p2 is the hub's end of the link. The router's links have no IP addresses: its public address
// exists only in its NAT rules, and in a route of the hub. Its link wan has the MAC address of the
// peer, and so gets all packets for the peer's private address, here 10.213.0.3. The hub forwards
// packets for public addresses to that MAC address, too. So nobody needs ARP, and only the hub must
// learn of a move.
type router struct {
	nat.Router
	report        func(nat.Packet)
	moves, resets int        // guarded by the lab's mu; count its address changes, and its resets
	log           *packetLog // nil until the router runs
}

// AddRouters puts peers of the lab behind routers. Call it before Start. The routers call report
// concurrently, soon after each packet, until Close returns. They report a flow that they let in at
// most every 50 ms, and may miss packets of a flood.
func (l *Namespaces) AddRouters(all []nat.Router, report func(nat.Packet)) {
	for _, r := range all {
		p := l.peers[r.Peer]
		p.router = &router{Router: r, report: report}
		l.routed = append(l.routed, p)
	}
}

// AwaitReports returns when the routers have reported all packets so far.
func (l *Namespaces) AwaitReports() {
	for _, p := range l.routed {
		p.router.log.catchUp()
	}
}

// ResetRouter makes the router of a peer forget its mappings. With move, it also gets a new address.
func (l *Namespaces) ResetRouter(ctx context.Context, name string, move bool) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed || l.hub == "" {
		return fmt.Errorf("the lab is not running: %w", net.ErrClosed)
	}
	p := l.peers[name]
	if p == nil || p.router == nil {
		return fmt.Errorf("%s is not behind a router", name)
	}
	if err := l.resetRouter(ctx, p, move); err != nil {
		return fmt.Errorf("router of %s: %w", name, err)
	}
	return nil
}

// resetRouter does the work of ResetRouter. The caller holds the lock.
func (l *Namespaces) resetRouter(ctx context.Context, p *peer, move bool) error {
	moves := p.router.moves
	if move {
		moves++
		if err := batch(ctx, "ip", l.hub, []string{p.publicRoute(moves)}); err != nil {
			return err
		}
	}
	p.router.resets++ // the new rules use another conntrack zone, which has no mappings
	if err := l.loadRules(ctx, p, moves); err != nil {
		return err
	}
	p.router.moves = moves
	return nil
}

// CheckRouters returns why this machine cannot build routers, or nil. It reports nothing if this
// machine cannot run a lab at all, because Start reports that.
func CheckRouters(ctx context.Context) error {
	if err := Try(ctx, nat.Router{Peer: "alice", Kind: nat.Open, Idle: nat.DefaultIdle}); err != nil && Try(ctx) == nil {
		return err
	}
	return nil
}

// Try builds a lab with the peer alice and the given routers, and removes it again.
func Try(ctx context.Context, routers ...nat.Router) error {
	l, err := New([]string{"alice"}, zerolog.Nop())
	if err != nil {
		return err
	}
	defer func() { _ = l.Close() }() // the next Sweep removes what is left
	l.AddRouters(routers, func(nat.Packet) {})
	return l.Start(ctx)
}

// edge returns the namespace and the link that connect a peer to the bridge: those of its router, or
// else its own. Faults happen there.
func (l *Namespaces) edge(p *peer) (ns, dev string) {
	if p.router == nil {
		return l.Namespace(p.name), "eth0"
	}
	return l.routerNamespace(p), "wan"
}

// routerNamespace returns the name of the namespace of a peer's router. No peer's name has a comma.
func (l *Namespaces) routerNamespace(p *peer) string { return l.Namespace(p.name) + ",router" }

// publicMask has the bits that all public addresses of one router share. They differ only in the
// low six bits of the second byte; see nat.PublicAddr.
var publicMask = netip.MustParseAddr("255.192.255.255")
