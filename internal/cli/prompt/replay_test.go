package prompt

import (
	"slices"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

// TestDisagreements checks that each disagreement is found once, when it begins.
func TestDisagreements(t *testing.T) {
	t.Parallel()
	run := &record.Run{Peers: []string{"alice", "bob"}, Duration: time.Minute}
	about := func(name string) *eventv1.Member { return &eventv1.Member{Peer: name, Id: name} }
	add := func(viewer string, e *eventv1.Event) {
		e.Node = viewer
		run.Events = append(run.Events, record.Event{At: time.Duration(len(run.Events)+1) * time.Second, Event: e})
	}
	for _, viewer := range run.Peers {
		run.Lives = append(run.Lives, record.Life{Peer: viewer, To: time.Minute, State: record.Up})
		for _, name := range run.Peers {
			add(viewer, &eventv1.Event{What: &eventv1.Event_Joined{Joined: about(name)}})
		}
	}
	add("alice", &eventv1.Event{What: &eventv1.Event_Suspected{Suspected: about("bob")}})
	add("alice", &eventv1.Event{What: &eventv1.Event_Lost{Lost: about("bob")}})
	add("alice", &eventv1.Event{What: &eventv1.Event_Recovered{Recovered: about("bob")}})
	add("bob", &eventv1.Event{What: &eventv1.Event_Suspected{Suspected: about("alice")}})
	got := phrase.Each(disagreements(run), func(e record.Event) time.Duration { return e.At })
	// At 3 s, bob does not know himself yet.
	if want := []time.Duration{3 * time.Second, 5 * time.Second, 8 * time.Second}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

// TestDeparts checks that a line begins another future only with an event that the run lacks.
func TestDeparts(t *testing.T) {
	t.Parallel()
	lost := func(ms time.Duration, viewer, member string) record.Event {
		what := &eventv1.Event_Lost{Lost: &eventv1.Member{Peer: member}}
		return record.Event{At: ms * time.Millisecond, Event: &eventv1.Event{Node: viewer, What: what}}
	}
	past := lost(999, "alice", "bob")
	run := &record.Run{Events: []record.Event{past, lost(1002, "alice", "carol"), lost(2000, "alice", "dave")}}
	for name, tt := range map[string]struct {
		during record.Event
		want   bool
	}{
		"as in the run":      {lost(1002, "alice", "carol"), false},
		"a bit earlier":      {lost(1001, "alice", "carol"), false},
		"much earlier":       {lost(1002, "alice", "dave"), true},
		"at another peer":    {lost(1002, "bob", "carol"), true},
		"a past event again": {lost(1002, "alice", "bob"), true},
	} {
		if got := divergesFromRun(run, []record.Event{past, tt.during}, 1); got != tt.want {
			t.Errorf("%s: got %t, want %t", name, got, tt.want)
		}
	}
}
