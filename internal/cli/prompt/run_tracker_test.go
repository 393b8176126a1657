package prompt

import (
	"slices"
	"testing"

	"peerlab.example/peerlab/internal/record"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

// TestSeenReadsEachEventOnce wipes the events that were read, so that a second reading would lose them.
func TestSeenReadsEachEventOnce(t *testing.T) {
	t.Parallel()
	var s runTracker
	run := &record.Run{Peers: []string{"alice"}, Lives: []record.Life{{Peer: "alice"}}}
	log := func(e *eventv1.Event) {
		e.Node = "alice"
		run.Events = append(run.Events, record.Event{Event: e})
	}
	joined := func(name string) *eventv1.Event {
		return &eventv1.Event{What: &eventv1.Event_Joined{Joined: &eventv1.Member{Peer: name}}}
	}
	log(joined("alice"))
	log(&eventv1.Event{What: &eventv1.Event_Fault{Fault: &eventv1.Fault{Rule: "loss 5%", Active: true}}})
	s.mark(run)
	clear(run.Events)
	log(joined("bob"))
	log(&eventv1.Event{What: &eventv1.Event_Message{Message: &eventv1.Message{From: "bob", Text: "hi"}}})
	got := append(s.expectationsSinceMark(run, "alice leave"), s.onlyFaults(run).FaultsBefore(0).Rules()...)
	want := []string{"expect alice event message from=bob text=hi", "expect alice within 5s members alive = 2", "loss 5%"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	s.mark(run)
	run.Lives[0].End = "kill"
	if got := append(s.expectationsSinceMark(run, ""), s.onlyFaults(run).FaultsBefore(0).Rules()...); got != nil {
		t.Errorf("got %q, want nothing", got)
	}
}
