package record_test

import (
	"slices"
	"testing"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/record"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

// TestMembersStartAgain checks that a name is alive as long as any process with this name is alive.
func TestMembersStartAgain(t *testing.T) {
	t.Parallel()
	m := func(id string) *eventv1.Member { return &eventv1.Member{Peer: "carol", Id: id} }
	events := []struct {
		event *eventv1.Event
		want  app.State
	}{
		{&eventv1.Event{What: &eventv1.Event_Joined{Joined: m("1")}}, app.Alive},
		{&eventv1.Event{What: &eventv1.Event_Suspected{Suspected: m("1")}}, app.Suspect},
		{&eventv1.Event{What: &eventv1.Event_Joined{Joined: m("2")}}, app.Alive},
		{&eventv1.Event{What: &eventv1.Event_Lost{Lost: m("1")}}, app.Alive},
		{&eventv1.Event{What: &eventv1.Event_Updated{Updated: m("1")}}, app.Alive},
		{&eventv1.Event{What: &eventv1.Event_Suspected{Suspected: m("2")}}, app.Suspect},
		{&eventv1.Event{What: &eventv1.Event_Recovered{Recovered: m("2")}}, app.Alive},
		{&eventv1.Event{What: &eventv1.Event_Left{Left: m("2")}}, app.Left},
		{&eventv1.Event{Node: "bob", What: &eventv1.Event_Joined{Joined: &eventv1.Member{Peer: "bob"}}}, app.Left},
		{&eventv1.Event{Node: "bob", What: &eventv1.Event_Left{Left: &eventv1.Member{Peer: "bob"}}}, ""},
	}
	v := record.Members{}
	for i, e := range events {
		v.Take(record.Event{Event: e.event})
		if got := v["carol"].State; got != e.want {
			t.Errorf("after event %d carol is %q, want %q", i, got, e.want)
		}
	}
	if got := v.In(app.Left); !slices.Equal(got, []string{"bob"}) || len(v) != 1 {
		t.Error("want only bob, in state left; got", v)
	}
}

// TestNewsOfAnEarlierStart checks that a peer keeps its members when it receives late news about
// its own earlier start.
func TestNewsOfAnEarlierStart(t *testing.T) {
	t.Parallel()
	joined := func(name, id string) *eventv1.Event {
		return &eventv1.Event{Node: "bob", What: &eventv1.Event_Joined{Joined: &eventv1.Member{Peer: name, Id: id}}}
	}
	left := func(id string) *eventv1.Event {
		return &eventv1.Event{Node: "bob", What: &eventv1.Event_Left{Left: &eventv1.Member{Peer: "bob", Id: id}}}
	}
	v := record.Members{}
	for i, step := range []struct {
		event       *eventv1.Event
		alive, left []string
	}{
		{joined("bob", "1"), []string{"bob"}, nil},
		{left("1"), nil, []string{"bob"}},
		{joined("bob", "2"), []string{"bob"}, nil},
		{joined("alice", "3"), []string{"alice", "bob"}, nil},
		{joined("bob", "1"), []string{"alice", "bob"}, nil},
		{left("1"), []string{"alice", "bob"}, nil},
		{left("2"), nil, []string{"bob"}},
	} {
		v.Take(record.Event{Event: step.event})
		if !slices.Equal(v.In(app.Alive), step.alive) || !slices.Equal(v.In(app.Left), step.left) {
			t.Errorf("after event %d, the members are %v, want %q alive and %q left", i, v, step.alive, step.left)
		}
	}
}
