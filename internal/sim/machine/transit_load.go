package machine

import (
	"net/netip"
	"slices"

	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/network/transit"
)

// transitLoad is a packet, a stream or a handshake segment in transit. It implements transit.Load,
// and never changes.
type transitLoad struct {
	world    *World
	from, to netip.AddrPort
	channel  network.Channel
	event    // what happens at its arrival
}

// Path implements transit.Load. A broadcast or multicast packet passes the uplink once, and then
// each copy travels on its own.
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
