package kernel

import (
	"fmt"
	"maps"
	"math"
	"net/netip"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/network/transit"
)

// This file computes a plan: the tc filters and htb classes with which one peer's kernel applies
// the faults and the links (fixed latencies and bandwidths). The sender applies its uplink and the
// latency. The receiver applies loss, duplication, bandwidth faults and its downlink. Packets wait
// in a "tree" of htb classes on an ifb, a virtual device to which filters divert them. A peer
// applies both directions for an external bootstrap service, which applies none itself. The
// receiver also delays broadcasts, because their latency differs for each receiver.

// filterJob is the purpose of a filter. Packets meet the filters of a device in this order.
type filterJob int

const (
	drop       filterJob = iota
	duplicate            // sends a further packet to the ifb device
	divert               // sends the packet there
	divertCopy           // sends a copy there, and drops the packet
	classify             // chooses a leaf in the tree of the ifb device
	postpone             // chooses a leaf in a second tree, which adds latency after an uplink
)

// filter identifies a filter.
type filter struct {
	job      filterJob
	sent, v6 bool // whether it is for sent packets, and for IPv6
	group    int  // which group of up to hostsPerFilter hosts it covers
}

// plan says what the kernel of one peer must do. It adds the classes to the trees of the device.
type plan struct {
	*installed
	self         string
	links        network.Links
	faults       []network.Fault
	fewerClasses bool // set in large runs, where each limited peer gets only one leaf
	filters      map[filter][]hostEntry
	// offload is false if segmentation offload must be off, because a fault or a link has to see
	// each TCP segment.
	offload bool
}

// remoteHost is an address of another peer.
type remoteHost struct {
	name  string
	addr  netip.AddrPort
	group int
}

// service reports whether the host is a bootstrap service outside of the lab, which injects no
// faults itself. Only its address has a port; those of peers have port 0.
func (h remoteHost) service() bool { return h.addr.Port() != 0 }

// jobChoices has what each job does to the packets of each kind of traffic.
type jobChoices [postpone + 1][numTrafficKinds]randomChoice

// match is the result with which a filter selects a packet for its action.
var match = filterResult{value: 1}

func (d *Device) plan(self string, peers map[string]netip.AddrPort, links network.Links, faults []network.Fault) *plan {
	p := &plan{
		installed: &d.installed, self: self, links: links, faults: faults,
		fewerClasses: needsFewerClasses(self, peers, faults), filters: map[filter][]hostEntry{}, offload: true,
	}
	for _, t := range p.trees() {
		t.begin(len(peers))
	}
	const incoming, outgoing = false, true
	var hosts []remoteHost
	for i, key := range slices.Sorted(maps.Keys(peers)) {
		name, _, _ := strings.Cut(key, "/") // a further address of a peer has the key NAME/ADDRESS
		if at := peers[key]; name != self && at.IsValid() {
			h := remoteHost{name, netip.AddrPortFrom(at.Addr().Unmap(), at.Port()), i / hostsPerFilter}
			p.add(h, incoming, p.received(h))
			p.add(h, outgoing, p.sent(h))
			hosts = append(hosts, h)
		}
	}
	p.add(remoteHost{}, outgoing, p.sentToMany(hosts))
	return p
}

// needsFewerClasses reports whether the trees of all peers together would be too large, if each peer had as many
// limited senders as self.
func needsFewerClasses(self string, peers map[string]netip.AddrPort, faults []network.Fault) bool {
	limited := 0
	for name := range peers {
		if slices.ContainsFunc(faults, func(r network.Fault) bool { return r.Kind == network.Bandwidth && r.Crosses(name, self) }) {
			limited++
		}
	}
	return limited*len(peers) >= manyPeers*manyPeers
}

// add adds the entries for one direction of a host to the filters.
func (p *plan) add(h remoteHost, sent bool, all jobChoices) {
	anyHost := !h.addr.IsValid() // as for broadcasts, which need an entry for both IP versions
	for job, choices := range all {
		if choices == [numTrafficKinds]randomChoice{} { // the job does nothing for this host
			continue
		}
		for _, v6 := range []bool{false, true} {
			if anyHost || h.addr.Addr().Is6() == v6 {
				f := filter{filterJob(job), sent, v6, h.group}
				p.filters[f] = append(p.filters[f], hostEntry{h.addr, choices})
			}
		}
	}
}

// leafSpecFor describes the queues that a kind of traffic passes from one peer to another: the
// bandwidth faults, and either the uplink or the downlink, as link says. If the path has any limit,
// it also turns offload off.
func (p *plan) leafSpecFor(faults []network.Fault, from, to string, traffic trafficKind, link transit.Kind) leafSpec {
	// Traffic of the kind "others" obeys only the faults that cover all channels.
	limitsSomeChannels := func(r network.Fault) bool { return r.Kind == network.Bandwidth && !others.obeys(&r) }
	spec := leafSpec{traffic: traffic, oneLeaf: p.fewerClasses && !slices.ContainsFunc(faults, limitsSomeChannels)}
	for _, q := range p.links.Queues(faults, from, to, traffic.channel()) {
		if q.Kind == transit.Limit {
			spec.limits = append(spec.limits, q)
		} else if q.Kind == link {
			spec.link = q
		}
		p.offload = false
	}
	return spec
}

// delayed adds a leaf for the packets that spec describes, with the latency of the links plus the
// delay of f. If some packets skip the delay of f, it adds a second leaf for them. It returns the
// random choice between the leaves.
func (p *plan) delayed(t *htbTree, spec leafSpec, f flow) (c randomChoice) {
	spec.delay.latency = p.links.Latency(p.self, spec.peer)
	faultDelay, skip := f.delayed()
	if skip > 0 {
		c.share, c.some = skip, t.leaf(spec)
	}
	spec.delay = netemDelay{spec.delay.latency + faultDelay.latency, faultDelay.jitter}
	c.rest = t.leaf(spec)
	return c
}

// received returns what happens to the packets from a host.
func (p *plan) received(h remoteHost) (c jobChoices) {
	faults := crossing(p.faults, h.name, p.self)
	for traffic := range numTrafficKinds {
		if h.service() && traffic != rpc {
			continue
		}
		f, spec := flowOf(faults, traffic), p.leafSpecFor(faults, h.name, p.self, traffic, transit.Downlink)
		spec.peer, spec.cut = h.name, f.loss == 1
		c[drop][traffic], c[duplicate][traffic] = chance(f.loss, stolen), chance(f.duplicate, match.value)
		if h.service() || traffic == broadcasts {
			c[classify][traffic] = p.delayed(&p.in, spec, f)
		} else {
			c[classify][traffic].rest = p.in.leaf(spec)
		}
		if c[classify][traffic] == (randomChoice{}) {
			continue
		}
		// TCP sends less while its packets wait, which keeps the queue short. Other senders must
		// not be slowed down, so a copy waits, which belongs to no socket.
		if traffic.tcp() && !h.service() {
			c[divert][traffic].rest = match
		} else {
			c[divertCopy][traffic].rest = match
		}
	}
	return c
}

// sent returns what happens to the packets to a host.
func (p *plan) sent(h remoteHost) (c jobChoices) {
	faults := crossing(p.faults, p.self, h.name)
	for traffic := range numTrafficKinds {
		if traffic == broadcasts || h.service() && traffic != rpc {
			continue
		}
		f, spec := flowOf(faults, traffic), p.leafSpecFor(faults, p.self, h.name, traffic, transit.Uplink)
		spec.peer = h.name
		if f != (flow{}) && f.loss < 1 {
			p.offload = false
		}
		if h.service() {
			spec.cut = f.loss == 1
		} else {
			spec.limits, f.loss = nil, 0 // the receiver applies the limits and the loss
		}
		if spec.link.BytesPerSecond > 0 {
			c[classify][traffic].rest = p.out.leaf(spec)
			c[postpone][traffic] = p.delayed(&p.late, leafSpec{peer: h.name}, f)
		} else {
			c[classify][traffic] = p.delayed(&p.out, spec, f)
		}
		if p.updateDiverted(h, traffic, c[classify][traffic]) {
			c[divert][traffic].rest = match
			// Packets meet the filter before and after the ifb device, and must survive both times.
			f.loss = 1 - math.Sqrt(1-f.loss)
		}
		c[drop][traffic] = chance(f.loss, stolen)
	}
	return c
}

// sentToMany returns what happens to outgoing broadcasts. They pass the uplink once. If all receivers
// have a limit, broadcasts do not leave faster than the highest one.
func (p *plan) sentToMany(hosts []remoteHost) (c jobChoices) {
	spec := p.leafSpecFor(nil, p.self, "", broadcasts, transit.Uplink)
	spec.peer = network.Others
	for _, h := range hosts {
		if h.name == network.Bootstrap {
			continue
		}
		limits := p.leafSpecFor(p.faults, p.self, h.name, broadcasts, transit.Uplink).limits
		if len(limits) == 0 {
			spec.limits = nil
			break
		}
		if len(spec.limits) == 0 || limits[0].BytesPerSecond > spec.limits[0].BytesPerSecond {
			spec.limits = limits[:1]
		}
	}
	c[classify][broadcasts].rest = p.out.leaf(spec)
	if p.updateDiverted(remoteHost{}, broadcasts, c[classify][broadcasts]) {
		c[divert][broadcasts].rest = match
	}
	return c
}

// updateDiverted records and reports whether outgoing packets take the detour through the ifb
// device. If they have taken it once, they always do. The reason is that the device marks each
// packet to skip the next filter action that it meets, which should be ours. If our filter were
// gone by then, the packet would skip the faults of its receiver instead.
func (p *plan) updateDiverted(h remoteHost, traffic trafficKind, leaves randomChoice) bool {
	key := divertedTraffic{h.addr, traffic}
	p.diverted[key] = p.diverted[key] || leaves != randomChoice{}
	return p.diverted[key]
}

type divertedTraffic struct {
	to      netip.AddrPort
	traffic trafficKind
}

// chance returns a choice that gives value to the fraction share of the packets, and does not match
// the others.
func chance(share float64, value uint32) randomChoice {
	if share == 0 {
		return randomChoice{}
	}
	return randomChoice{share: share, some: filterResult{value: value}}
}

// checkAddresses returns an error if the kernel cannot tell the packets of an affected link from
// other packets, such as those of the coordinator.
func checkAddresses(self string, peers map[string]netip.AddrPort, links network.Links, faults []network.Fault) error {
	keys, owners := slices.Sorted(maps.Keys(peers)), map[netip.Addr][]string{}
	for _, key := range keys {
		addr := peers[key].Addr().Unmap()
		owners[addr] = append(owners[addr], key)
	}
	for _, other := range keys {
		name, _, _ := strings.Cut(other, "/")
		affects := func(r network.Fault) bool { return r.Crosses(self, name) || r.Crosses(name, self) }
		if name == self || links.Empty() && !slices.ContainsFunc(faults, affects) {
			continue
		}
		for _, key := range []string{self, other} {
			addr := peers[key].Addr().Unmap()
			if !addr.IsValid() || addr.IsUnspecified() {
				return fmt.Errorf("the address of %s is unknown", key)
			}
			if twins := owners[addr]; len(twins) > 1 {
				return fmt.Errorf("%s and %s share the address %s; for network faults, each server needs its own",
					twins[0], twins[1], addr)
			}
		}
	}
	return nil
}
