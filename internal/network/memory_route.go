package network

import (
	"io"
	"net"

	"peerlab.example/peerlab/internal/network/transit"
)

// SetConditions sets the latency and the loss between hosts, by their IP addresses. Random choices
// depend on the seed. Call it before the network is used. Without it, data arrives at once.
func (m *Memory) SetConditions(seed uint64, between func(from, to string) transit.Conditions) {
	m.conditions = between
	m.carrier.SetSeed(seed)
}

// SetLinks gives the peers their fixed latencies and bandwidths. names returns the name of the peer
// at an IP address, or Outside for the coordinator. Call SetLinks before the network is used.
func (m *Memory) SetLinks(names func(ip string) string, links Links) { m.names, m.links = names, links }

// Traffic returns what a host has sent and received since the network began. ip is the address with
// which the host began, even if it has moved since.
func (m *Memory) Traffic(ip string) Traffic {
	m.carrier.mu.Lock()
	defer m.carrier.mu.Unlock()
	return m.carrier.Traffic(ip)
}

// memoryRoute is the route from one host to another. It implements transit.Load.
type memoryRoute struct {
	memory   *Memory
	from, to string
	// dest has the destination's address and channel, and the faults of the peer that sends the
	// packet or dials the connection.
	dest faultRoute
}

func (h *memoryHost) route(dest faultRoute) memoryRoute {
	return memoryRoute{memory: h.memory, from: h.ip, to: HostOf(dest.addr), dest: dest}
}

// Path implements transit.Load. It returns the latencies, faults and queues of the route or, with
// back, of its return path.
func (r memoryRoute) Path(back bool) transit.Path {
	m, from, to := r.memory, r.from, r.to
	if back {
		from, to = to, from
	}
	// The path is silent, and drops everything, if one end was killed silently, or if the receiver
	// has moved away from its address. Traffic within one host passes no link.
	silent := m.unplugged[from] || m.unplugged[to] || m.vacant(to)
	fromHost, toHost := m.firstAddr(from), m.firstAddr(to) // a host's first address identifies it
	links := m.links
	if fromHost == toHost {
		links = Links{}
	}
	link, active := r.dest.activeFaults(back)
	p := r.dest.pathWith(link, active, func(faults []*Fault) transit.Path { // active, without counters
		return links.path(m.conditions(fromHost, toHost), faults, m.names(fromHost), m.names(toHost))
	})
	p.From, p.To = fromHost, toHost
	// A Local path is like loopback. A host's path to its own former address is not.
	if from == to && len(active) == 0 {
		p.Local = true
	}
	if !p.Local && silent {
		p.Faults = append(p.Faults, transit.Unplugged)
	}
	return p
}

// abortAffected ends the connections that a peer has dialled and that its faults affect. It is
// called when the peer's Faults are closed. The other ends lose what has not arrived. A host that
// was killed silently is exempt, because the other ends must learn nothing.
func (m *Memory) abortAffected(f *Faults) {
	m.carrier.mu.Lock()
	defer m.carrier.mu.Unlock()
	for _, p := range m.carrier.pipesOf(m.firstAddr(f.host.ip)) {
		// Only the pipe from the dialler has the route itself. The other one has its return path.
		route, dials := p.Load.(memoryRoute)
		if !dials {
			route, _ = p.reverse.Load.(memoryRoute)
		}
		if route.dest.faults == f && route.dest.connNeedsCarrier() && !m.unplugged[route.from] {
			p.reverse.abandon()
			p.abandon()
		}
	}
}

// abandon discards the bytes in flight. The reader gets those that have arrived, and then io.EOF.
// The lock is held.
func (p *pipe) abandon() {
	p.carrier.model.Close(p.stream)
	p.data, p.endErr, p.ended = p.data[:p.arrived], io.EOF, true
	p.writer.err = net.ErrClosed
	p.signal()
}
