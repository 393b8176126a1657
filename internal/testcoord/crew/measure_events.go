package crew

import (
	"slices"

	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/record"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

// maxRetainedEvents limits the events of one RetainedEvents, times words.Scale.
const maxRetainedEvents = 1_000_000

// RetainedEvents keeps the events that one measurement needs after the record of the run is full.
// The crew offers it each event that the record drops, so that the measurement can still be exact.
type RetainedEvents struct {
	crew      *Crew
	match     func(*eventv1.Event) bool
	traced    bool           // whether it also wants the events about single messages between peers
	events    []record.Event // guarded by the lock of the crew
	accounted uint64         // guarded by the lock of the crew; how many offered events were kept or did not match
}

// RetainEvents keeps matching events from now on. Traced messages match only if traced is set. match is called with
// the lock of the crew.
func (c *Crew) RetainEvents(match func(*eventv1.Event) bool, traced bool) *RetainedEvents {
	c.mu.Lock()
	defer c.mu.Unlock()
	r := &RetainedEvents{crew: c, match: match, traced: traced}
	c.retainers = append(c.retainers, r)
	return r
}

// offerToRetainers passes on an event that exceeds a limit of the record. The caller holds the lock.
func (c *Crew) offerToRetainers(i *instance, e *eventv1.Event) {
	e.Node = i.peer.Name
	for _, r := range c.retainers {
		switch {
		case !r.traced && event.TracedVia(e) != "":
		case !r.match(e):
			r.accounted++
		case len(r.events) < maxRetainedEvents*c.scale:
			r.accounted++
			r.events = append(r.events, record.Event{At: c.Now(), Life: i.n, Event: e})
		}
	}
}

// Events returns the retained events so far. lost counts the events that might have matched, but
// are neither here nor in the record.
func (r *RetainedEvents) Events() (events []record.Event, lost uint64) {
	r.crew.mu.Lock()
	defer r.crew.mu.Unlock()
	for _, p := range r.crew.peers {
		if lost += p.Missed; r.traced {
			lost += p.LeftOut
		}
	}
	return slices.Clip(r.events), lost - r.accounted
}
