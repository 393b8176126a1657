package browser

import (
	"testing"
	"time"

	"peerlab.example/peerlab/internal/record"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

// TestBrowserRecognizesLives checks that the page recognizes the second life of bob, although its
// first events are missing.
func TestBrowserRecognizesLives(t *testing.T) {
	rule := &eventv1.Fault{Rule: "partition alice | bob", Active: true}
	r := &record.Run{Suite: "order", Peers: []string{"alice", "bob"}, Duration: time.Second, Lives: []record.Life{{Peer: "alice"}, {Peer: "bob"}, {Peer: "bob"}}}
	add := func(at time.Duration, node string, life int, seq uint64, e *eventv1.Event) {
		e.Node, e.Seq = node, seq
		r.Events = append(r.Events, record.Event{At: at, Life: life, Event: e})
	}
	joined := func(name, id string) *eventv1.Event {
		return &eventv1.Event{What: &eventv1.Event_Joined{Joined: &eventv1.Member{Peer: name, Id: id}}}
	}
	add(100*ms, "alice", 0, 1, joined("alice", "a"))
	add(110*ms, "alice", 0, 2, &eventv1.Event{What: &eventv1.Event_Fault{Fault: rule}})
	add(115*ms, "alice", 0, 3, joined("bob", "b"))
	add(120*ms, "alice", 0, 4, &eventv1.Event{What: &eventv1.Event_Suspected{Suspected: &eventv1.Member{Peer: "bob", Id: "b"}}})
	add(100*ms, "bob", 0, 1, joined("bob", "b"))
	add(110*ms, "bob", 0, 2, joined("alice", "a"))
	add(200*ms, "alice", 0, 0, &eventv1.Event{What: &eventv1.Event_Fault{Fault: &eventv1.Fault{Rule: "freeze alice", Active: true}}})
	add(900*ms, "bob", 1, 7, joined("bob", "b2"))
	b := openTab(t, 1000, 800)
	url := pageOf(t, r)
	b.open(url)
	b.click("#fold") // so that time is to scale
	eval[bool](b, `(() => { const s = document.querySelector("#time"); s.value = s.max; s.dispatchEvent(new Event("input")); return true; })()`)
	if s := eval[string](b, letters); s != "AS ·A" {
		t.Errorf("beliefs are %s, want AS ·A", s)
	}
	const wide = `[...document.querySelectorAll("#diagram .band")].filter(r => r.getAttribute("width") > 500).length`
	if n := eval[int](b, wide); n != 2 {
		t.Errorf("%d faults last to the end, want both", n)
	}
	b.quiet(url)
}
