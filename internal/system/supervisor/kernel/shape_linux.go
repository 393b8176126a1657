package kernel

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/system/netns/flow"
)

// match selects packets by their protocol and ports. A field that is 0 matches everything.
type match struct {
	protocol uint8
	from, to uint16
}

// matches selects the packets of each lane.
var matches = [][]match{
	flow.Packets:    {{protocol: unix.IPPROTO_UDP}},
	flow.Streams:    {{protocol: unix.IPPROTO_TCP, from: flow.GossipPort}, {protocol: unix.IPPROTO_TCP, to: flow.GossipPort}},
	flow.RPC:        {{protocol: unix.IPPROTO_TCP}},
	flow.Everything: {{}},
}

// discovery selects the ICMP messages with which IPv6 finds its neighbors. Like ARP, they always
// pass; otherwise senders would get "no route to host". Their type takes the place of a port.
var discovery = []match{{protocol: unix.IPPROTO_ICMPV6, from: 135 << 8}, {protocol: unix.IPPROTO_ICMPV6, from: 136 << 8}}

// shape has the faults for some of the packets to another host, or from it. The first shape that
// matches a packet applies.
type shape struct {
	host    netip.Addr
	rank    uint16 // the position among the shapes of its host
	matches []match
	flow    flow.Flow
}

// shapes has the shapes of both directions.
type shapes struct{ sent, received []shape }

// links returns the faults to the peer with a key, and from it. The key may be an Alias.
func links(rules []network.Rule, self, key string) (to, from flow.Link) {
	name, _, _ := strings.Cut(key, "/")
	return flow.Between(rules, self, name), flow.Between(rules, name, self)
}

// dropShapes returns the packets that self drops. It drops its own packets only on their way to the
// bootstrap service. TCP does not tell the program about that.
func dropShapes(self string, peers map[string]netip.AddrPort, rules []network.Rule) (s shapes) {
	for _, name := range slices.Sorted(maps.Keys(peers)) {
		to, from := links(rules, self, name)
		if name == network.Bootstrap {
			s.addService(peers[name], to[flow.RPC], from[flow.RPC])
		} else {
			s.received = append(s.received, peerShapes(peers[name].Addr(), from)...)
		}
	}
	return s
}

// queueShapes returns the packets that wait in the queues of self.
func queueShapes(self string, peers map[string]netip.AddrPort, rules []network.Rule) (s shapes) {
	for _, name := range slices.Sorted(maps.Keys(peers)) {
		to, from := links(rules, self, name)
		var copies flow.Link
		for lane := range to {
			copies[lane].Duplicate = from[lane].Duplicate
			to[lane].Duplicate, from[lane].Duplicate = 0, 0 // the service has only TCP, which ignores copies
		}
		if name == network.Bootstrap {
			s.addService(peers[name], to[flow.RPC], from[flow.RPC])
		} else {
			s.sent = append(s.sent, peerShapes(peers[name].Addr(), to)...)
			s.received = append(s.received, peerShapes(peers[name].Addr(), copies)...)
		}
	}
	return s
}

// addService adds the shapes for the connections to one TCP port.
func (s *shapes) addService(addr netip.AddrPort, to, from flow.Flow) {
	host := addr.Addr().Unmap()
	if to != (flow.Flow{}) {
		s.sent = append(s.sent, shape{host, 0, []match{{protocol: unix.IPPROTO_TCP, to: addr.Port()}}, to})
	}
	if from != (flow.Flow{}) {
		s.received = append(s.received, shape{host, 0, []match{{protocol: unix.IPPROTO_TCP, from: addr.Port()}}, from})
	}
}

// peerShapes returns the shapes for one direction of the link to another peer.
func peerShapes(host netip.Addr, link flow.Link) (all []shape) {
	host = host.Unmap()
	var rank uint16
	add := func(m []match, f flow.Flow) {
		all = append(all, shape{host, rank, m, f})
		rank++
	}
	for lane, f := range link.Lanes() {
		if lane == flow.Everything && host.Is6() {
			add(discovery, flow.Flow{})
		}
		add(matches[lane], f)
	}
	return all
}

// checkAddresses returns an error if the kernel cannot tell the packets of an affected link from
// other packets, such as those of the coordinator.
func checkAddresses(self string, peers map[string]netip.AddrPort, rules []network.Rule) error {
	names := slices.Sorted(maps.Keys(peers))
	for _, other := range names {
		if to, from := links(rules, self, other); to == (flow.Link{}) && from == (flow.Link{}) {
			continue
		}
		for _, name := range []string{self, other} {
			host := peers[name].Addr().Unmap()
			if !host.IsValid() || host.IsUnspecified() || name == network.Bootstrap && peers[name].Port() == 0 {
				return fmt.Errorf("the address of %s is unknown", name)
			}
			for _, twin := range names {
				if twin != name && peers[twin].Addr().Unmap() == host {
					return fmt.Errorf("%s and %s share the address %s; for network faults, each server needs its own",
						name, twin, host)
				}
			}
		}
	}
	return nil
}

// hostOffset returns where the IP header has the address of the other host.
func hostOffset(host netip.Addr, sent bool) uint32 {
	source, size := uint32(12), uint32(4)
	if host.Is6() {
		source, size = 8, 16
	}
	if sent {
		return source + size
	}
	return source
}
