package machine

import (
	"net/netip"
	"slices"

	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/network/transit"
)

// trip is a packet, a stream or a request for a connection on its way. It implements transit.Load, and
// never changes.
type trip struct {
	world    *World
	from, to netip.AddrPort
	channel  network.Channel
	event    // what happens at its arrival
}

// Path implements transit.Load. A packet for many passes the uplink once, and then each copy has a
// trip of its own.
func (t *trip) Path(back bool) transit.Path {
	w, from, to := t.world, t.from.Addr(), t.to.Addr()
	if back {
		from, to = to, from
	}
	switch t.kind {
	case outgoing:
		from = w.identify(from)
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

// carry handles all that the network has done by now.
func (w *World) carry() {
	for o, ok := w.transit.Next(w.Now()); ok; o, ok = w.transit.Next(w.Now()) {
		t, _ := o.Load.(*trip)
		switch {
		case o.What == transit.Lost:
			if t.kind != unreachable {
				w.tell(Fate{What: Dropped, Packet: t.channel == network.Packets, From: t.from, To: t.to, Fault: o.Fault})
			}
		case t.kind == data:
			t.socket.carried(o)
		case o.What != transit.Drained:
			w.arrive(&t.event)
		}
	}
}
