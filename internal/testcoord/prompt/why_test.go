package prompt

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/testcoord/record"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

func TestExplain(t *testing.T) {
	t.Parallel()
	run := &record.Run{Peers: []string{"alice", "bob", "carol", "dave"}, Duration: time.Minute}
	add := func(second time.Duration, peer string, e *eventv1.Event) record.Event {
		e.Node = peer
		run.Events = append(run.Events, record.Event{At: second * time.Second, Event: e})
		return run.Events[len(run.Events)-1]
	}
	drop := func(second time.Duration, from, to string) {
		m := &eventv1.Message{Via: "send", From: from, To: to, Text: "renew", Fault: "loss 50%"}
		add(second, from, &eventv1.Event{What: &eventv1.Event_Dropped{Dropped: m}})
	}
	freeze := func(second time.Duration, active bool) {
		f := event.MachineFault(event.Freeze, "bob", "", active)
		add(second, "bob", &eventv1.Event{What: &eventv1.Event_Fault{Fault: f}})
	}
	won := add(1, "alice", &eventv1.Event{What: &eventv1.Event_Custom{Custom: &eventv1.Custom{Kind: "won"}}})
	freeze(2, true)
	drop(3, "alice", "carol")
	drop(3, "carol", "dave")
	freeze(4, false)
	drop(9, "alice", "carol")
	got := explain(run, record.Step{Text: "invariant …", Err: "two leaders", Start: 5 * time.Second, Explanation: record.Explanation{
		Moment: 5 * time.Second, Peers: []string{"alice", "bob"},
		Parts:    []record.Part{{Text: `it said "in 7 s; or never"`}, {Text: "it began", At: new(time.Duration(0))}},
		Evidence: &record.Evidence{Peers: []string{"alice", "bob"}, Events: []record.Event{won}},
	}})
	want := []string{
		"at 5.0000s   invariant …: two leaders",
		`             because it said "in 7 s; or never"`,
		"at 0.0000s   because it began",
		"at 1.0000s   proof   alice: won",
		"at 2.0000s   fault   freeze bob, until 4.0000s",
		"at 3.0000s   dropped alice → carol: renew (loss 50%)",
	}
	if d := cmp.Diff(want, got); d != "" {
		t.Error(d)
	}
}
