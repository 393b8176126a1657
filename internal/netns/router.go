package netns

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"

	"github.com/rs/zerolog"

	"peerlab.example/peerlab/internal/nat"
)

// router is a namespace between a peer and the bridge:
//
//	hub: p2 ──── wan :router: lan ──── eth0 10.213.0.3 :alice
//
// It has no IP address. Its link wan has the MAC address of the peer, and so gets all packets for
// the peer's own address. The hub forwards packets for public addresses to that MAC address, too. So
// nobody needs ARP, and only the hub must learn of a move.
type router struct {
	nat.Router
	report        func(nat.Passage)
	moves, resets int       // guarded by the lab's mu
	log           io.Closer // of its packets; nil until the router runs
}

// AddRouters puts peers of the lab behind routers. Call it before Start. The routers call report
// concurrently, soon after each packet, until Close returns. They report a flow that they let in at
// most every 50 ms, and may miss packets of a flood.
func (l *Namespaces) AddRouters(all []nat.Router, report func(nat.Passage)) {
	for _, r := range all {
		p := l.peers[r.Peer]
		p.router = &router{Router: r, report: report}
		l.routed = append(l.routed, p)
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
	moves := p.router.moves
	if move {
		moves++
		if err := batch(ctx, "ip", l.hub, []string{p.publicRoute(moves)}); err != nil {
			return fmt.Errorf("router of %s: %w", name, err)
		}
	}
	p.router.resets++
	if err := l.loadRules(ctx, p, moves); err != nil {
		return fmt.Errorf("router of %s: %w", name, err)
	}
	p.router.moves = moves
	return nil
}

// CheckRouters returns why this machine cannot build routers, or nil. It reports nothing if this
// machine cannot run a lab at all, because Start reports that.
func CheckRouters(ctx context.Context) error {
	try := func(routers ...nat.Router) error {
		l, err := New([]string{"alice"}, zerolog.Nop())
		if err != nil {
			return err
		}
		defer func() { _ = l.Close() }() // the next Sweep removes what is left
		l.AddRouters(routers, func(nat.Passage) {})
		return l.Start(ctx)
	}
	if err := try(nat.Router{Peer: "alice", Kind: nat.Open, Idle: nat.DefaultIdle}); err != nil && try() == nil {
		return err
	}
	return nil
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

// publicMask has the bits that all public addresses of one router share.
var publicMask = netip.MustParseAddr("255.192.255.255")

// publicRoute returns the ip command with which the hub finds a public address of the peer's router.
func (p *peer) publicRoute(moves int) string {
	return fmt.Sprintf("route replace %s via %s dev br0", nat.PublicAddr(addr(p.index), moves), addr(p.index))
}

// publicGateway returns the ip command that sends packets for public addresses to the hub.
func publicGateway(dev string) string {
	return fmt.Sprintf("route add %s via %s dev %s", nat.PublicAddrs, addr(-1), dev)
}

// buildRouters starts all routers, after build has linked their namespaces to the hub.
func (l *Namespaces) buildRouters(ctx context.Context) error {
	if len(l.routed) == 0 {
		return nil
	}
	if _, err := find("nft"); err != nil {
		return fmt.Errorf("routers: %w", err)
	}
	err := l.routePublicAddrs(ctx)
	for _, p := range l.routed {
		if err == nil {
			err = l.buildRouter(ctx, p)
		}
	}
	if err == nil || ctx.Err() != nil {
		return err
	}
	return &MissingError{
		What: "nftables with NAT for routers", Err: err,
		Helps: "the kernel needs the modules nf_tables, nft_ct, nft_nat, nft_chain_nat, nft_log, nft_reject_ipv4 " +
			"and nfnetlink_log; a container needs --privileged, to write to /proc/sys",
	}
}

// routePublicAddrs makes the hub forward packets to routers. It silently drops those for unused addresses.
func (l *Namespaces) routePublicAddrs(ctx context.Context) error {
	routes := []string{fmt.Sprint("route add blackhole ", nat.PublicAddrs)}
	for _, p := range l.routed {
		routes = append(routes, p.publicRoute(0))
	}
	if err := batch(ctx, "ip", l.hub, routes); err != nil {
		return err
	}
	return sysctl(l.hub, map[string]int{
		"ipv4/conf/br0/forwarding": 1, "ipv4/conf/br0/send_redirects": 0, "ipv4/conf/all/send_redirects": 0,
	})
}

// buildRouter links a peer to its router, and starts the router.
func (l *Namespaces) buildRouter(ctx context.Context, p *peer) error {
	ns, own, lanMAC := l.routerNamespace(p), addr(p.index), hardware(-1)
	links := []string{fmt.Sprintf("link add lan address %s type veth peer name eth0 netns %s", lanMAC, l.Namespace(p.name))}
	links = append(links, withoutIPv6("lan")...)
	links = append(links, withoutIPv6("wan")...)
	links = append(links,
		"link set lo up",
		"link set lan up",
		fmt.Sprintf("route add %s dev lan", own),
		fmt.Sprintf("neigh replace %s lladdr %s dev lan nud permanent", own, hardware(p.index)),
		fmt.Sprintf("link set wan address %s up", hardware(p.index)),
		fmt.Sprintf("route add %s dev wan", netip.PrefixFrom(own, 16).Masked()),
		publicGateway("wan"))
	if err := batch(ctx, "ip", ns, append(links, l.neighbours("wan", p.index, hardware)...)); err != nil {
		return err
	}
	// The peer is set up like any other, but finds all its neighbours at the router.
	links = append(append(p.link(), publicGateway("eth0")), l.neighbours("eth0", p.index, func(int) string { return lanMAC })...)
	if err := batch(ctx, "ip", l.Namespace(p.name), links); err != nil {
		return err
	}
	if err := l.loadRules(ctx, p, 0); err != nil {
		return err
	}
	if err := configureRouter(ns, p.router.Idle); err != nil {
		return err
	}
	var err error
	p.router.log, err = readLog(ns, l.log, func(prefix string, packet []byte) {
		if passage, ok := l.passage(p, prefix, packet); ok {
			p.router.report(passage)
		}
	})
	return err
}

// closeRouters ends the reports of all routers, and waits for the last one.
func (l *Namespaces) closeRouters() (err error) {
	for _, p := range l.routed {
		if p.router.log != nil {
			err = errors.Join(err, p.router.log.Close())
		}
	}
	return err
}

// sysctl changes settings in /proc/sys/net for one namespace.
func sysctl(ns string, settings map[string]int) error {
	return inside(ns, func() error {
		for name, value := range settings {
			if err := os.WriteFile("/proc/sys/net/"+name, fmt.Append(nil, value), 0); err != nil {
				return err
			}
		}
		return nil
	})
}
