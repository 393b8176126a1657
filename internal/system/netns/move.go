package netns

import (
	"context"
	"fmt"
	"net"
	"net/netip"

	"peerlab.example/peerlab/internal/system/kernel"
)

// roundSize is the distance between the addresses that one peer has in two consecutive rounds. The
// subnet has room for 63 rounds.
const roundSize = 1024

// Move gives a peer another IP address, which no other peer has now. Each peer comes with a series
// of addresses, numbered by round, and begins at round 0 of its own series. The new address is the
// given round in the series of the peer seriesOwner. So a peer can also take over an address that
// another one has left.
//
// The peer keeps its MAC address, its links, its faults and its traffic counters. Its NAT router
// moves with it. The hub, which is the namespace with the bridge, silently drops the packets for
// the old address, until a peer moves there.
func (l *Namespaces) Move(ctx context.Context, peerName, seriesOwner string, round int) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed || l.hub == "" {
		return fmt.Errorf("the lab is not running: %w", net.ErrClosed)
	}
	p := l.peers[peerName]
	old := p.addr()
	newIndex := l.peers[seriesOwner].index + round*roundSize
	p.moved.Store(int32(newIndex - p.index)) //nolint:gosec // within the subnet
	newAddr := p.addr()                      // it depends on p.moved
	hub := []string{fmt.Sprint("route add blackhole ", old), neighbour(newAddr, macAddr(p.index), "br0")}
	if l.vacant[newAddr] {
		hub = append(hub, fmt.Sprint("route delete blackhole ", newAddr))
	}
	l.vacant[old] = true
	delete(l.vacant, newAddr)
	for _, step := range []func() error{
		func() error { return batch(ctx, "ip", l.hub, hub) },
		func() error { return l.readdress(ctx, p, old) },
		func() error { return l.moveRouter(ctx, p, old) },
		func() error { return l.apply(ctx) },
		func() error {
			return l.eachPeer(ctx, func(other *peer) error { return l.announce(ctx, other, p, old) })
		},
		l.writeHosts,
	} {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

// readdress replaces the address inside the namespace of a peer. It sets up the routes again,
// because Linux removes them all with the old address.
func (l *Namespaces) readdress(ctx context.Context, p *peer, old netip.Addr) error {
	lines := append([]string{fmt.Sprintf("address delete %s/16 dev eth0", old)}, l.setUp(p)...)
	if err := batch(ctx, "ip", l.Namespace(p.name), lines); err != nil {
		return err
	}
	if p.meter != nil {
		if err := p.meter.SetOwn(p.addr()); err != nil {
			return err
		}
	}
	// The congestion control is a property of the routes, so it was lost with them.
	return inside(l.Namespace(p.name), func() error { kernel.UseCUBIC(); return nil })
}

// moveRouter makes the router of a peer, if it has one, follow the peer to its new address.
func (l *Namespaces) moveRouter(ctx context.Context, p *peer, old netip.Addr) error {
	if p.router == nil {
		return nil
	}
	err := batch(ctx, "ip", l.routerNamespace(p), []string{
		fmt.Sprintf("route delete %s dev lan", old), fmt.Sprintf("route add %s dev lan", p.addr()),
		neighbour(p.addr(), macAddr(p.index), "lan"),
	})
	if err != nil {
		return err
	}
	return l.resetRouter(ctx, p, true)
}

// announce updates the static ARP entries of p after a move. p may be the peer that has moved.
// Packets for the old address then go to the hub, which drops them.
func (l *Namespaces) announce(ctx context.Context, p, moved *peer, old netip.Addr) error {
	ns, dev := l.edge(p)
	err := batch(ctx, "ip", ns, []string{neighbour(old, macAddr(hubIndex), dev), neighbour(moved.addr(), macAddr(moved.index), dev)})
	if err == nil && p.router != nil {
		err = batch(ctx, "ip", l.Namespace(p.name), []string{neighbour(moved.addr(), lanMAC, "eth0")})
	}
	if err == nil && p.silent { // its silence must cover the new address, too
		err = l.silence(p.name)
	}
	return err
}
