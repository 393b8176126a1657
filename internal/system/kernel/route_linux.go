package kernel

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"strings"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/network"
)

// This file injects the fault "unreachable", in which a peer's sends fail at once with
// EHOSTUNREACH. For each affected address, it adds a routing policy rule (as "ip rule" does) that
// leads to a table without usable routes. If the fault is only for some channels, the rules also
// match protocols and ports.

const (
	// unreachableTable is the number of a routing table that has only the route "unreachable default".
	unreachableTable = 7946
	// rulePriority puts the rules before the main table.
	rulePriority = 100
)

var (
	gossipPorts = netlink.NewRulePortRange(GossipPort, GossipPort)
	lowPorts    = netlink.NewRulePortRange(1, GossipPort-1)
	highPorts   = netlink.NewRulePortRange(GossipPort+1, 1<<16-2) // the kernel refuses the last port
)

// selectors lists the protocols and ports of each channel, as rules can match them. RPC is all TCP
// except the gossip port, which takes four pairs of ranges. The first entry matches all traffic.
var selectors = []struct {
	channel  network.Channel
	protocol int
	from, to *netlink.RulePortRange
}{
	{},
	{network.Packets, unix.IPPROTO_UDP, nil, nil},
	{network.Streams, unix.IPPROTO_TCP, nil, gossipPorts},
	{network.RPC, unix.IPPROTO_TCP, lowPorts, lowPorts},
	{network.RPC, unix.IPPROTO_TCP, lowPorts, highPorts},
	{network.RPC, unix.IPPROTO_TCP, highPorts, lowPorts},
	{network.RPC, unix.IPPROTO_TCP, highPorts, highPorts},
}

// Set makes exactly those addresses unreachable for the peer self that the faults call for. It
// restores the routes that earlier faults had taken away. peers has the address of each peer by
// name. Only an external bootstrap service has a port there, and only TCP to that port is affected.
func (r *Routes) Set(self string, peers map[string]netip.AddrPort, faults []network.Fault) error {
	want := missingRoutes(self, peers, faults)
	for n := range r.missing {
		if want[n] {
			continue
		}
		if err := netlink.RuleDel(n.rule()); err != nil {
			return fmt.Errorf("restore the route to %s: %w", n.to.Addr(), err)
		}
		delete(r.missing, n)
	}
	for n := range want {
		if r.missing[n] {
			continue
		}
		if err := n.add(); err != nil {
			return explain(fmt.Errorf("remove the route to %s: %w", n.to.Addr(), err), "CONFIG_IP_MULTIPLE_TABLES")
		}
		if r.missing == nil {
			r.missing = map[noRoute]bool{}
		}
		r.missing[n] = true
	}
	return nil
}

// missingRoutes returns the rules that the kernel of a peer needs.
func missingRoutes(self string, peers map[string]netip.AddrPort, faults []network.Fault) map[noRoute]bool {
	missing := map[noRoute]bool{}
	for key, at := range peers {
		name, _, _ := strings.Cut(key, "/") // a further address of a peer has the key NAME/ADDRESS
		refused := func(ch network.Channel) bool { return network.Refusal(faults, self, name, ch) != nil }
		to := netip.AddrPortFrom(at.Addr().Unmap(), at.Port())
		isService := to.Port() != 0 // only an external bootstrap service has a port
		switch {
		case name == self || !at.IsValid():
		case isService && !refused(network.RPC):
		// One rule is enough for the bootstrap service, or if the faults cover all channels.
		case isService, refused(network.Packets) && refused(network.Streams) && refused(network.RPC):
			const allTraffic = 0 // the index in selectors
			missing[noRoute{to, allTraffic}] = true
		default:
			for i, s := range selectors[1:] {
				if refused(s.channel) {
					missing[noRoute{to, i + 1}] = true
				}
			}
		}
	}
	return missing
}

// add gives the rule and its route to the kernel. The rule comes first: a kernel without rules has no further
// tables, and would replace the default route of the main one.
func (n noRoute) add() error {
	if err := netlink.RuleAdd(n.rule()); err != nil {
		return err
	}
	if err := netlink.RouteReplace(n.route()); err != nil {
		return errors.Join(err, netlink.RuleDel(n.rule()))
	}
	return nil
}

// rule returns the rule for netlink. Each selector has its own priority, so that RuleDel tells them apart.
func (n noRoute) rule() *netlink.Rule {
	s, r := selectors[n.traffic], netlink.NewRule()
	r.Priority, r.Table, r.Dst = rulePriority+n.traffic, unreachableTable, netlink.NewIPNet(n.to.Addr().AsSlice())
	r.IPProto, r.Sport, r.Dport = s.protocol, s.from, s.to
	if port := n.to.Port(); port != 0 {
		r.IPProto, r.Dport = unix.IPPROTO_TCP, netlink.NewRulePortRange(port, port)
	}
	return r
}

// route returns the route of unreachableTable for the family of the address.
func (n noRoute) route() *netlink.Route {
	bits := n.to.Addr().BitLen()
	everywhere := &net.IPNet{IP: make(net.IP, bits/8), Mask: net.CIDRMask(0, bits)}
	return &netlink.Route{Table: unreachableTable, Type: unix.RTN_UNREACHABLE, Dst: everywhere}
}

// checkRoutes takes away the route from the peer "a" to the others, and restores it.
func checkRoutes(peers map[string]netip.AddrPort) error {
	var r Routes
	return cmp.Or(r.Set("a", peers, []network.Fault{{Kind: network.Unreachable}}), r.Set("a", peers, nil))
}
