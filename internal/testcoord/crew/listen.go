package crew

import (
	"slices"

	"peerlab.example/peerlab/internal/record"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

type listener struct {
	match  func(record.Event) bool
	events chan record.Event
}

// Listen returns a channel with the new events that match, until stop is called. It drops events
// while the channel is full. match is called with the lock of the crew.
func (c *Crew) Listen(match func(record.Event) bool) (events <-chan record.Event, stop func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	l := &listener{match, make(chan record.Event, 16)}
	c.listeners = append(c.listeners, l)
	return l.events, func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.listeners = slices.DeleteFunc(c.listeners, func(o *listener) bool { return o == l })
	}
}

// notifyListeners passes an event on. The caller holds the lock.
func (c *Crew) notifyListeners(e record.Event) {
	for _, l := range c.listeners {
		if len(l.events) < cap(l.events) && l.match(e) {
			l.events <- e
		}
	}
}

// notifyCommandEnded tells listeners about the end of a command that the coordinator ran on behalf
// of a peer, so that chaos can react to it. A peer logs such an event only for commands that it
// runs itself. Unrecorded commands, such as the queries of rules, have no line and are skipped. The
// caller holds the lock.
func (c *Crew) notifyCommandEnded(k *call) {
	if k.line == "" {
		return
	}
	ended := &eventv1.Command{Line: k.line, Ok: k.done.GetError() == "", Error: k.done.GetError(), DurationNs: int64(k.end - k.start)}
	c.notifyListeners(record.Event{At: k.end, Event: &eventv1.Event{Node: k.peer.Name, What: &eventv1.Event_Command{Command: ended}}})
}
