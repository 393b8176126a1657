package netns

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"slices"

	"peerlab.example/peerlab/internal/network/nat"
)

// This file sets up NAT routers. Each is a namespace between a peer and the hub, the namespace with
// the bridge. Its interface lan leads to the peer, and wan to the bridge. Other peers send to the
// router's public address, which the hub forwards. On the bridge, the router poses as its peer: wan
// has the peer's MAC address.

// publicRoute returns the ip command with which the hub finds the public address of the peer's
// router, after that address has changed moves times.
func (p *peer) publicRoute(moves int) string {
	return fmt.Sprintf("route replace %s via %s dev br0", nat.PublicAddr(p.addr(), moves), p.addr())
}

// publicGateway returns the ip command that sends packets for public addresses to the hub.
func publicGateway(dev string) string {
	return fmt.Sprintf("route add %s via %s dev %s", nat.PublicAddrs, addr(hubIndex), dev)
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
	ns := l.routerNamespace(p)
	if err := batch(ctx, "ip", ns, l.routerLinks(p)); err != nil {
		return err
	}
	if err := batch(ctx, "ip", l.Namespace(p.name), l.setUp(p)); err != nil {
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
		if logged, ok := l.parseLoggedPacket(p, prefix, packet); ok {
			p.router.report(logged)
		}
	})
	return err
}

// lanMAC is the MAC address of each router's link to its peer.
const lanMAC = "02:00:00:00:00:01"

// routerLinks returns the ip commands that set up the network inside the namespace of a peer's router.
func (l *Namespaces) routerLinks(p *peer) []string {
	own, mac := p.addr(), macAddr(p.index)
	add := fmt.Sprintf("link add lan address %s type veth peer name eth0 netns %s", lanMAC, l.Namespace(p.name))
	return slices.Concat([]string{add}, withoutIPv6("lan"), withoutIPv6("wan"), []string{
		"link set lo up", // without any address, the kernel refuses all gateways
		"link set lan up",
		fmt.Sprintf("route add %s dev lan", own),
		neighbour(own, mac, "lan"),
		fmt.Sprintf("link set wan address %s up", mac),
		fmt.Sprintf("route add %s dev wan", netip.PrefixFrom(own, 16).Masked()),
		publicGateway("wan"),
	}, l.neighbours("wan", p.index, macAddr))
}

// closeRouters stops reading the packet log of each router, and waits until no more packets are
// reported.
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
