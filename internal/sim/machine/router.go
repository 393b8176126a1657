package machine

import (
	"encoding/binary"
	"maps"
	"math/rand/v2"
	"net/netip"

	"peerlab.example/peerlab/internal/network/nat"
)

// This file simulates NAT routers, each with one machine behind it, and what they do to UDP
// packets. A mapping ties a private port to a public one, and ends after it has been idle. A router
// of the kind Open lets anyone send to a mapped port. Other routers admit only packets from where
// the machine has sent to, and a Strict one also picks a random public port for each destination.
// TCP connections are handled in router_stream.go.

// router does NAT for one machine.
type router struct {
	nat.Router
	// own is the private address of the machine behind it. Traffic with bypassAddr is not
	// translated.
	own, bypassAddr netip.Addr
	moves           int    // how often it has got a new address
	resets          int    // how often it has forgotten its mappings
	choices         uint64 // how often it has chosen a random port

	// ports has the public port of each flow from inside, and mappings the reverse.
	ports    map[flow]uint16
	mappings map[flow]privateBinding
	// opened has the time of the latest packet at each port. Only an open router uses it.
	opened map[uint16]int64
	// sent has all flows since the router got its address, and hosts their remote addresses. They
	// only serve to explain why a packet is dropped.
	sent  map[flow]bool
	hosts map[netip.Addr]bool
}

// flow identifies UDP traffic between a socket outside and a private or public port of the router.
type flow struct {
	port   uint16
	remote netip.AddrPort
}

// privateBinding is the private side of a mapping.
type privateBinding struct {
	private uint16
	used    int64 // the time of the latest packet
}

// AddRouter puts the machine at an address behind a router. Traffic with bypassAddr is not
// translated.
func (w *World) AddRouter(own, bypassAddr netip.Addr, r nat.Router) {
	w.routers[nat.PublicAddr(own, 0)] = &router{
		Router: r, own: own, bypassAddr: bypassAddr, ports: map[flow]uint16{}, mappings: map[flow]privateBinding{},
		opened: map[uint16]int64{}, sent: map[flow]bool{}, hosts: map[netip.Addr]bool{},
	}
}

// ResetRouter makes a machine's router forget its mappings. own is the machine's first address, the
// one from before any Move. With move, the router also gets a new public address.
func (w *World) ResetRouter(own netip.Addr, move bool) {
	r := w.router(w.Address(own))
	clear(r.ports)
	clear(r.mappings)
	for port := range r.opened {
		r.opened[port] = -int64(r.Idle) // expired, but kept so that admit can give the reason nat.Ended
	}
	r.resets++
	if move {
		r.moves++
		clear(r.sent)
		clear(r.hosts)
		clear(r.opened)
	}
	w.updateAllAlarms() // TCP connections have lost their mappings, and may time out
}

func (r *router) clone() *router {
	n := clone(r)
	n.ports, n.mappings, n.opened = maps.Clone(r.ports), maps.Clone(r.mappings), maps.Clone(r.opened)
	n.sent, n.hosts = maps.Clone(r.sent), maps.Clone(r.hosts)
	return n
}

func (r *router) public(port uint16) netip.AddrPort {
	return netip.AddrPortFrom(nat.PublicAddr(r.own, r.moves), port)
}

// recent reports whether a mapping that was last used at a time still exists.
func (r *router) recent(used, now int64) bool { return now-used < int64(r.Idle) }

// router returns the router for a private or a public address, or nil.
func (w *World) router(ip netip.Addr) *router {
	if len(w.routers) == 0 || !ip.Is4() {
		return nil
	}
	// The private address and all public ones of a router give the same key.
	if r := w.routers[nat.PublicAddr(ip, 0)]; r != nil && (ip == r.own || nat.PublicAddrs.Contains(ip)) {
		return r
	}
	return nil
}

// routerBetween returns the router at ip if traffic with the other address passes through it, or
// nil.
func (w *World) routerBetween(ip, other netip.Addr) *router {
	if r := w.router(ip); r != nil && other != r.own && other != r.bypassAddr && !other.IsLoopback() && !isGroupAddr(other) {
		return r
	}
	return nil
}

// private returns the address of the machine behind a public address, and any other one unchanged.
func (w *World) private(ip netip.Addr) netip.Addr {
	if r := w.router(ip); r != nil {
		return r.own
	}
	return ip
}

// choosePort returns the public port for a new mapping.
func (w *World) choosePort(r *router, private uint16, to netip.AddrPort) uint16 {
	if r.Kind != nat.Strict {
		return private
	}
	const first = 1024
	address := uint64(binary.BigEndian.Uint32(r.own.AsSlice()))
	random := rand.New(rand.NewPCG(w.seed, address<<32|r.choices))
	r.choices++
	for {
		port := uint16(first + random.IntN(1<<16-first))
		if m, taken := r.mappings[flow{port, to}]; !taken || !r.recent(m.used, w.now) {
			return port
		}
	}
}

// natOutbound passes a packet through the router of its sender, and returns the source address that
// the receiver sees.
func (w *World) natOutbound(from, to netip.AddrPort) netip.AddrPort {
	r := w.routerBetween(from.Addr(), to.Addr())
	if r == nil {
		return from
	}
	inside := flow{from.Port(), to}
	port, known := r.ports[inside]
	m := r.mappings[flow{port, to}]
	stillMapped := known && m.private == from.Port() && r.recent(m.used, w.now)
	if !stillMapped {
		port = w.choosePort(r, from.Port(), to)
	}
	outside := flow{port, to}
	r.ports[inside], r.mappings[outside] = port, privateBinding{from.Port(), w.now}
	r.sent[outside], r.hosts[to.Addr()] = true, true
	if r.Kind == nat.Open {
		r.opened[port] = w.now
	}
	return r.public(port)
}

// natInbound passes a packet or a new connection through the router of its receiver. It returns the
// private address, or false if the router drops it.
func (w *World) natInbound(from, to netip.AddrPort, p Protocol) (netip.AddrPort, bool) {
	r := w.routerBetween(to.Addr(), from.Addr())
	if r == nil {
		return to, true
	}
	if w.private(from.Addr()) == r.own { // no hairpinning
		return to, false
	}
	port, why := r.admit(from, to, p, w.now)
	w.reportRouted(r, from, to, p, why)
	return netip.AddrPortFrom(r.own, port), why == ""
}

// admit returns the private port for a packet from outside, or why the router drops it.
func (r *router) admit(from, to netip.AddrPort, p Protocol, now int64) (port uint16, why nat.Reason) {
	outside := flow{to.Port(), from}
	m, mapped := r.mappings[outside]
	used, open := r.opened[to.Port()]
	switch {
	case to.Addr() == r.own:
		return 0, nat.Private
	case to != r.public(to.Port()):
		return 0, nat.Moved
	case p == TCP:
		return 0, nat.Incoming
	case open && r.recent(used, now):
		r.opened[to.Port()] = now
		return to.Port(), ""
	case mapped && r.recent(m.used, now):
		r.mappings[outside] = privateBinding{m.private, now}
		return m.private, ""
	case open || r.sent[outside]:
		return 0, nat.Ended
	case r.hosts[from.Addr()]:
		return 0, nat.OtherPort
	}
	return 0, nat.Unasked
}

// Routed describes a packet at a router. The names From and To of its Packet are empty.
type Routed struct {
	nat.Packet
	// Sender and Receiver are the first addresses of their machines.
	Sender, Receiver netip.Addr
}

// reportRouted reports a packet to World.Routed. why is "" if the packet has passed.
func (w *World) reportRouted(r *router, from, to netip.AddrPort, p Protocol, why nat.Reason) {
	if w.Routed != nil {
		passage := nat.Packet{Router: r.Peer, TCP: p == TCP, Address: to, Why: why}
		w.Routed(w, Routed{passage, w.firstAddr(from.Addr()), w.firstAddr(to.Addr())})
	}
}
