package record

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

func TestFailureShowsNamesAndTheStatesDuringFaults(t *testing.T) {
	t.Parallel()
	const s, old, current = time.Second, "p2@10.0.0.2:4915", "p2@10.0.0.2:49159"
	joined := func(at time.Duration, id string) Event {
		what := &eventv1.Event_Joined{Joined: &eventv1.Member{Peer: "p2", Id: id}}
		return Event{At: at, Event: &eventv1.Event{Node: "p2", What: what}}
	}
	read := func(at time.Duration, id string) Reading {
		return Reading{Subject: "next", Peer: "p1", At: at, Value: `"` + id + `"`}
	}
	r := ring() // p2 is down from 10 s to 12 s
	r.Events = []Event{joined(0, old), joined(12*s, current)}
	r.Readings = []Reading{read(0, ""), read(s, old), read(31*s, current)}
	r.Watches = []Watch{{"next", 0, 5 * s}, {"next", 30 * s, 60 * s}}
	failed := Step{Status: Failed, Start: 30 * s, Explanation: Explanation{Evidence: &Evidence{Subject: "next"}}}

	at := r.UnreadMoments(failed)
	if diff := cmp.Diff([]time.Duration{10*s - time.Millisecond, 12*s - time.Millisecond, 13 * s, 30 * s}, at); diff != "" {
		t.Fatal(diff)
	}
	r.AddReadings(failed, []Reading{read(at[0], old), read(at[1], "p2@10.9.9.9:1"), read(at[2], current), read(at[3], current)})
	want := []string{
		`note    not shown: 1 earlier change`,
		`fault   10.000 s  kill p2, until 12.000 s`,
		`change  11.999 s  p1  "p2#1" → "p2@10.9.9.9:1" (or earlier: not sampled since 9.999 s)`,
		`change  13.000 s  p1  "p2@10.9.9.9:1" → "p2" (or earlier: not sampled since 11.999 s)`,
		`last    change at 13.000 s: p1 changed its answer to next (or earlier: not sampled since 11.999 s)`,
		`state   p1  "p2"`,
	}
	if diff := cmp.Diff(want, explained(r, "next")); diff != "" {
		t.Error(diff)
	}
	r.Watches[0].To = 20 * s
	if got := r.UnreadMoments(failed); got != nil {
		t.Errorf("got %v, want no moments while a rule has read the states", got)
	}
}
