package crew

import (
	"slices"

	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/record"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

// mostSpared limits the events of one Spared, times words.Scale.
const mostSpared = 1_000_000

// Spared keeps the events that a measure needs, if the record has no room for them.
type Spared struct {
	crew   *Crew
	match  func(*eventv1.Event) bool
	traced bool

	events []record.Event // guarded by the lock of the crew
	judged uint64         // guarded by the lock of the crew; the events that were kept, or did not match
}

// Spare keeps matching events from now on. Traced messages match only if traced is set. match is called with
// the lock of the crew.
func (c *Crew) Spare(match func(*eventv1.Event) bool, traced bool) *Spared {
	c.mu.Lock()
	defer c.mu.Unlock()
	s := &Spared{crew: c, match: match, traced: traced}
	c.spared = append(c.spared, s)
	return s
}

// offer passes on an event that exceeds a limit of the record. The caller holds the lock.
func (c *Crew) offer(i *instance, e *eventv1.Event) {
	e.Node = i.peer.Name
	for _, s := range c.spared {
		switch {
		case !s.traced && event.TracedVia(e) != "":
		case !s.match(e):
			s.judged++
		case len(s.events) < mostSpared*c.scale:
			s.judged++
			s.events = append(s.events, record.Event{At: c.Now(), Life: i.n, Event: e})
		}
	}
}

// Events returns the events so far. lost counts those that may match, but are neither here nor in the record.
func (s *Spared) Events() (events []record.Event, lost uint64) {
	s.crew.mu.Lock()
	defer s.crew.mu.Unlock()
	for _, p := range s.crew.peers {
		if lost += p.Missed; s.traced {
			lost += p.LeftOut
		}
	}
	return slices.Clip(s.events), lost - s.judged
}
