package fast

import (
	"sync/atomic"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/crew"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

// A peer that traces emits an event for each message that it sends or receives. That is work for
// the peer, and so changes the run. But a seed must give the same run whether or not the user asks
// to see events. So a small run always traces, and so does a suite that checks such events. In
// other runs, that would cost too much. Their peers pass the events to a sideTrace instead, which
// the rest of the run cannot notice.

// sideTrace writes traced events straight into the record of the run, bypassing the coordinator. It
// drops them unless the user has asked to see events.
type sideTrace struct {
	sim   *simulation
	count atomic.Uint64
}

// add records an event of a process.
func (t *sideTrace) add(p *process, e *eventv1.Event) {
	if !t.sim.spec.ShowsEvents || p.Dead() || t.count.Add(1) > crew.KeepMessages {
		return
	}
	t.sim.coordinatorGroup.Do(func() { // a peer's read of the clock would take time
		t.sim.follow(record.Change{Event: &record.Event{At: t.sim.crew.Now(), Life: p.life, Event: e}})
	})
}

// end records how many events were dropped because of the limit.
func (t *sideTrace) end() {
	if n := t.count.Load(); n > crew.KeepMessages {
		t.sim.follow(record.Change{LeftOut: map[string]uint64{record.MessageEvents: n - crew.KeepMessages}})
	}
}
