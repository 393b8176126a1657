package prompt

import (
	"slices"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/testcoord/record"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

// TestActiveFaults checks that a fault ends with the last peer that has it, also if that peer was killed.
func TestActiveFaults(t *testing.T) {
	t.Parallel()
	fault := func(at time.Duration, peer, rule string, active bool) record.Event {
		return record.Event{At: at, Event: &eventv1.Event{Node: peer, What: &eventv1.Event_Fault{Fault: &eventv1.Fault{Rule: rule, Active: active}}}}
	}
	run := &record.Run{
		Peers: []string{"alice", "bob"},
		Lives: []record.Life{{Peer: "alice", To: 9, State: record.Up}, {Peer: "bob", To: 4, End: "kill"}},
		Events: []record.Event{
			fault(1, "alice", "loss 5% as lab1", true), fault(2, "bob", "loss 5% as lab1", true), fault(3, "alice", "partition as cut", true),
			fault(5, "alice", "loss 5% as lab1", false),
		},
	}
	for until, want := range map[time.Duration][]string{0: nil, 3: {"loss 5% as lab1", "partition as cut"}, 6: {"partition as cut"}} {
		h := run.Until(until)
		past := &record.Run{Events: h.Events, Lives: slices.Concat(h.Lives["alice"], h.Lives["bob"])}
		if got := new(seen).activeFaults(past); !slices.Equal(got, want) {
			t.Errorf("at %d: got %q, want %q", until, got, want)
		}
	}
}
