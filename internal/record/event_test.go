package record_test

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"google.golang.org/protobuf/testing/protocmp"

	"peerlab.example/peerlab/internal/record"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

func TestAligned(t *testing.T) {
	t.Parallel()
	const ms = time.Millisecond
	event := func(life int, arrived, mono time.Duration) record.Event {
		return record.Event{Life: life, At: arrived, Event: &eventv1.Event{Node: "alice", MonoNs: int64(mono)}}
	}
	run := record.Run{Events: []record.Event{
		// The third event has the shortest delay, which determines the shift of the clock.
		event(0, 900*ms, 100*ms), event(0, 900*ms, 300*ms), event(0, 901*ms, 400*ms), event(0, 1100*ms, 590*ms),
		event(0, 1150*ms, 0), // added by the coordinator
		event(1, 2000*ms, 10*ms), event(1, 2050*ms, 40*ms),
	}}
	for i, want := range []time.Duration{601 * ms, 801 * ms, 901 * ms, 1091 * ms, 1150 * ms, 2000 * ms, 2030 * ms} {
		if got := run.Aligned()[i].At; got != want {
			t.Errorf("event %d is at %s, want %s", i, got, want)
		}
	}
	if run.Events[0].At != 900*ms {
		t.Error("the run itself was changed")
	}
}

func TestEventsInJSON(t *testing.T) {
	t.Parallel()
	lost := &eventv1.Event{Seq: 3, Node: "alice", What: &eventv1.Event_Lost{Lost: &eventv1.Member{Peer: "bob", Id: "b1"}}}
	want := []record.Event{{At: time.Second, Life: 2, Event: lost}, {Event: &eventv1.Event{}}}
	data, err := json.Marshal(want)
	if err != nil {
		t.Fatal(err)
	}
	var got []record.Event
	if err := json.Unmarshal(data, &got); err != nil {
		t.Fatal(err)
	}
	if d := cmp.Diff(want, got, protocmp.Transform()); d != "" {
		t.Errorf("-want +got:\n%s", d)
	}
}
