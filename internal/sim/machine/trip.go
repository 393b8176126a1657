package machine

import (
	"net/netip"
	"slices"
	"time"

	"peerlab.example/peerlab/internal/network"
)

// This file decides when the segments of a stream arrive. A fault delays only segments that are
// sent while it lasts, and its delay ends with it. A rule that cuts a link also holds back the
// segments that are already on their way.

// never is the time of events that wait until the rules change.
const never = 1 << 62

// trip is the way of one segment. Forks share it, so it must not change.
type trip struct {
	from, to netip.AddrPort
	channel  network.Channel
	sent     int64   // when its delays began
	due      int64   // when it would arrive without faults; never if a cut has kept it from leaving
	delays   []delay // by the faults that still last
	cutBy    string  // the rule that holds it back, or ""
	cutAt    int64   // since when it is held back
}

// delay is what one rule adds to a trip.
type delay struct {
	rule   string
	late   time.Duration
	queued bool // by a bandwidth; only the longest such delay counts
}

// arrival returns when the segment arrives, unless an earlier one is in its way.
func (t *trip) arrival() int64 {
	if t.cutBy != "" {
		return never
	}
	var late, queued time.Duration
	for _, d := range t.delays {
		if d.queued {
			queued = max(queued, d.late)
		} else {
			late += d.late
		}
	}
	return t.due + int64(late+queued)
}

// depart returns the trip of a segment that is sent now.
func (w *World) depart(from, to netip.AddrPort, c network.Cargo) *trip {
	t := &trip{from: from, to: to, channel: c.Channel, sent: w.now, due: never}
	rules := w.rulesOn(from.Addr(), to.Addr(), c.Channel)
	if w.hold(t, rules); t.cutBy != "" {
		return t
	}
	late, _ := w.latency(from.Addr(), to.Addr(), c)
	t.due = w.now + int64(late)
	for i, r := range rules {
		late, _, _ := w.apply(rules[i:i+1], from.Addr(), to.Addr(), c)
		t.delays = append(t.delays, delay{r.ID, late, r.Kind == network.Bandwidth})
	}
	return t
}

// hold sets cutBy from the rules of a trip's link, and reports the Fate if another rule cuts it
// now.
func (w *World) hold(t *trip, rules []network.Rule) {
	before := t.cutBy
	if before == "" {
		t.cutAt = w.now
	}
	if t.cutBy = firstCut(rules); t.cutBy != "" && t.cutBy != before {
		w.tell(Fate{What: Dropped, From: t.from, To: t.to, Fault: t.cutBy})
	}
}

// review returns a trip as the current rules leave it. If they change nothing, the result is t
// itself.
func (w *World) review(t *trip) *trip {
	n, rules := clone(t), w.rulesOn(t.from.Addr(), t.to.Addr(), t.channel)
	w.hold(n, rules)
	n.delays = nil
	for _, d := range t.delays {
		if i := slices.IndexFunc(rules, func(r network.Rule) bool { return r.ID == d.rule }); i >= 0 {
			n.delays = append(n.delays, d)
			rules = slices.Delete(rules, i, i+1) // two equal rules have the same ID
		}
	}
	if n.cutBy == t.cutBy && len(n.delays) == len(t.delays) {
		return t
	}
	if t.cutBy != "" && n.cutBy == "" {
		w.queueAgain(n)
	}
	return n
}

// queueAgain is called at the end of a cut. A segment that waited for a bandwidth has not advanced
// during the cut, so it waits that much longer. So does everything that is sent after it.
func (w *World) queueAgain(t *trip) {
	for i := range t.delays {
		if d := &t.delays[i]; d.queued && t.sent+int64(d.late) > t.cutAt {
			d.late += time.Duration(w.now - t.cutAt)
			l := w.link(w.private(t.from.Addr()), w.private(t.to.Addr()), d.rule)
			l.free = max(l.free, time.Duration(t.sent)+d.late)
		}
	}
}

// reviewTrips applies a change of the rules to the segments on their way. If one segment changes,
// all segments for its socket are scheduled again, so that they stay in order.
func (w *World) reviewTrips() {
	segments := slices.DeleteFunc(slices.Clone(w.events), func(e *event) bool { return e.trip == nil })
	slices.Reverse(segments)
	changed := map[*socket]bool{}
	for _, e := range segments {
		if t := w.review(e.trip); t != e.trip {
			e.trip, changed[e.socket] = t, true
		}
	}
	for _, e := range segments {
		if e.kind < data {
			continue
		}
		sender := e.socket.other
		if changed[e.socket] {
			sender.last = 0
		}
		if sender.cutByRule() {
			sender.awaitAck()
		}
	}
	for _, e := range segments {
		if changed[e.socket] {
			w.reschedule(e)
		}
	}
}

// reschedule moves a segment to the arrival of its trip. A segment that could not leave is sent
// now.
func (w *World) reschedule(e *event) {
	w.cancel(e)
	switch leaves := e.trip.due == never && e.trip.cutBy == ""; {
	case !leaves:
		w.schedule(*e)
	case e.kind == knock:
		e.socket.knock()
	default:
		e.socket.other.deliver(e.kind, e.data)
	}
}

// schedule adds the event of a segment. Nothing overtakes earlier data of its stream.
func (w *World) schedule(e event) {
	at := max(e.trip.arrival(), w.now)
	if e.kind >= data {
		sender := e.socket.other
		at = max(at, sender.last+1)
		sender.last = at
	}
	w.at(at, e)
}
