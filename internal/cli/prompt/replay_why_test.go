package prompt

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/record"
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
	got := explain(run, record.Step{Text: "invariant …", CheckResult: record.CheckResult{Err: "two leaders"}, Start: 5 * time.Second, Explanation: record.Explanation{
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

func TestExplainAStateThatNeverCameTrue(t *testing.T) {
	t.Parallel()
	run := &record.Run{
		Peers: []string{"p1", "p2"}, Duration: time.Minute,
		Lives: []record.Life{{Peer: "p1", To: time.Minute}, {Peer: "p2", To: time.Second, End: "kill"}},
		Readings: []record.Reading{
			{Subject: "ring", Peer: "p1", Value: `{"succs":["p2","p1"]}`},
			{Subject: "ring", Peer: "p1", At: 2 * time.Second, Value: `{"succs":["p1"]}`},
		},
		Events: []record.Event{
			{Event: &eventv1.Event{Node: "p1", What: &eventv1.Event_Joined{Joined: &eventv1.Member{Peer: "p2", Addr: "10.0.0.2:7946"}}}},
			{At: 9 * time.Second, Event: &eventv1.Event{Node: "p1", What: &eventv1.Event_NetTrace{NetTrace: &eventv1.NetTrace{
				Protocol: "udp", From: "p1", To: "p2", Port: 7946, Fault: "loss 5%",
			}}}},
		},
	}
	step := record.Step{Text: "expect …", CheckResult: record.CheckResult{Err: "two rings"}, Duration: time.Minute, Explanation: record.Explanation{
		Moment: time.Minute, LastChange: run.LastChange(time.Minute, false), Evidence: &record.Evidence{Subject: "ring"},
	}}
	want := []string{
		"at 60.0000s  expect …: two rings",
		"at 1.0000s   fault   kill p2",
		`at 2.0000s   change  p1  succs ["p2","p1"] → ["p1"]`,
		"at 2.0000s   last    change: p1 changed its answer to ring",
		`             state   p1  {"succs":["p1"]}`,
	}
	if d := cmp.Diff(want, explain(run, step)); d != "" {
		t.Error(d)
	}
	if step.AboutMembers = true; len(explain(run, step)) != len(want)+1 {
		t.Errorf("a failure about members: got %q, want the lost gossip, too", explain(run, step))
	}
}
