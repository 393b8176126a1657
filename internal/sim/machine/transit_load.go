package machine

import (
	"net/netip"
	"slices"

	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/network/transit"
)

// transitLoad is something that the simulated network carries: a UDP packet, one direction of a TCP
// stream, or a segment of a handshake. Package transit decides when it arrives, or that it is lost.
// It implements transit.Load, and never changes.
type transitLoad struct {
	world    *World
	from, to netip.AddrPort
	channel  network.Channel
	event    // what happens at its arrival
}

// Path returns the route of the load or, with back, the return path. A broadcast or multicast
// packet travels in two stages. It passes the sender's uplink once (the kind outgoing), and then a
// copy travels to each machine (the kind broadcast).
func (t *transitLoad) Path(back bool) transit.Path {
	w, from, to := t.world, t.from.Addr(), t.to.Addr()
	if back {
		from, to = to, from
	}
	switch t.kind {
	case outgoing:
		from = w.firstAddr(from)
		return transit.Path{From: from.String(), Queues: w.links.Queues(nil, w.names(from), "", t.channel)}
	case broadcast:
		p := w.path(from, to, t.channel)
		p.Queues = slices.DeleteFunc(p.Queues, func(q transit.Queue) bool { return q.Kind == transit.Uplink })
		p.Copied = true
		return p
	default:
		return w.path(from, to, t.channel)
	}
}

// deliverDue handles all events of the transit model that are due.
func (w *World) deliverDue() {
	for o, ok := w.transit.Next(w.Now()); ok; o, ok = w.transit.Next(w.Now()) {
		t, _ := o.Load.(*transitLoad)
		switch {
		case o.What == transit.Lost:
			// The loss of a "port unreachable" reply is not traced.
			if t.kind != unreachable {
				w.traceDelivery(Delivery{What: Dropped, Packet: t.channel == network.Packets, From: t.from, To: t.to, Fault: o.Fault})
			}
		case t.kind == data:
			t.socket.onStreamEvent(o)
		case o.What != transit.Drained:
			w.handleEvent(&t.event)
		}
	}
}
