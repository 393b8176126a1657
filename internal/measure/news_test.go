package measure

import (
	"fmt"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"peerlab.example/peerlab/internal/record"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

func TestNews(t *testing.T) {
	t.Parallel()
	r := &record.Run{Peers: []string{"a", "b", "c", "d", "e"}, Lives: []record.Life{
		{Peer: "d", To: 2 * time.Second, End: "kill"}, {Peer: "e", From: 20 * time.Second},
	}}
	add := func(seconds time.Duration, peer string, e *eventv1.Event) {
		e.Node = peer
		r.Events = append(r.Events, record.Event{At: seconds * time.Second, Event: e})
	}
	lost := func(peer string) *eventv1.Event {
		return &eventv1.Event{What: &eventv1.Event_Lost{Lost: &eventv1.Member{Peer: peer}}}
	}
	sent := func(id string, to ...string) *eventv1.Event {
		return &eventv1.Event{What: &eventv1.Event_Sent{Sent: &eventv1.Message{Id: id, From: "a", Receivers: to}}}
	}
	got := func(id string) *eventv1.Event {
		return &eventv1.Event{What: &eventv1.Event_Message{Message: &eventv1.Message{Id: id, From: "a"}}}
	}
	add(5, "b", lost("d"))
	add(6, "a", lost("d"))
	add(8, "c", lost("d"))
	add(21, "e", lost("d")) // e did not run when the news came up
	add(22, "a", lost("b")) // b runs, but is not due
	add(23, "a", lost("b")) // a second time
	add(60, "c", lost("b")) // much later
	add(70, "a", sent("1", "b", "c", "e"))
	add(70, "a", sent("2", "b"))
	add(71, "c", got("1"))
	add(71, "b", got("2"))
	add(72, "c", got("1"))
	add(74, "b", got("1"))

	var all []string
	for _, n := range NewsOf(r, r.Events) {
		f := record.Nanoseconds.Format
		all = append(all, fmt.Sprintf("%s %s after %v: %d of %d, half %s, all %s",
			n.Peer, n.Kind, n.Cause, len(n.Knew), n.Due, f(n.Until(0.5)), f(n.Until(1))))
	}
	want := []string{
		"d lost after 2s: 3 of 3, half 1s, all 3s",
		"b lost after <nil>: 1 of 3, half never, all never",
		"b lost after <nil>: 1 of 3, half never, all never",
		"b lost after <nil>: 1 of 3, half never, all never",
		"a message after 1m10s: 2 of 3, half 3s, all never",
	}
	if d := cmp.Diff(want, all); d != "" {
		t.Errorf("-want +got:\n%s", d)
	}
	r.Gossip.Profile = "none"
	if got := NewsOf(r, r.Events); len(got) != 1 || got[0].Kind != "message" {
		t.Errorf("got %v without membership, want only the message", got)
	}
}
