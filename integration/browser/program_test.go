package browser

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/network/nat"
	"peerlab.example/peerlab/internal/record"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

// packet adds a traced packet, and its delivery if it arrives.
func (g *generator) packet(at time.Duration, id, from, to string, arrives bool) {
	m := &eventv1.Message{Id: id, From: from, To: to, Text: "text of " + id, Via: "packet"}
	g.Emit(at, from, &eventv1.Event{What: &eventv1.Event_Sent{Sent: m}})
	if arrives {
		g.Emit(at+5*ms, to, &eventv1.Event{What: &eventv1.Event_Message{Message: m}})
	}
}

// twoLeaders returns a run without membership, in which a rule is violated after 20 of 30 seconds.
func twoLeaders() *record.Run {
	g := newGenerator(1, "two leaders", 3)
	for _, name := range g.Run.Peers {
		g.Emit(18*time.Second, name, &eventv1.Event{What: &eventv1.Event_Fault{Fault: &eventv1.Fault{
			Rule: "partition alice -> bob", Active: true, Kind: "partition", OneWay: true,
			Sides: []*eventv1.Side{{Names: []string{"alice"}}, {Names: []string{"bob"}}},
		}}})
	}
	g.packet(17500*ms, "before the fault", "alice", "bob", false)
	g.packet(18500*ms, "into the fault", "alice", "bob", false)
	g.packet(18600*ms, "the other way", "bob", "alice", false)
	g.packet(19*time.Second, "vote", "carol", "bob", true)
	g.Emit(20*time.Second, "bob", &eventv1.Event{What: &eventv1.Event_Custom{Custom: &eventv1.Custom{Kind: "<b>elected"}}})
	g.Run.Truths = []record.ConditionSpan{
		{Line: 2, Text: "metric leader = 1", Peer: "alice", From: time.Second, To: 21 * time.Second},
		{Line: 2, Text: "metric leader = 1", Peer: "bob", From: 20 * time.Second, To: 30 * time.Second},
	}
	g.Run.Operations = []record.Operation{
		{Peer: "carol", Line: "put 1", Start: 18 * time.Second, End: 18100 * ms},
		{Peer: "carol", Line: "put 2", Start: 19 * time.Second, Err: "timeout"},
	}
	g.Run.Invariants = []record.Invariant{{
		Name: "one leader", Place: record.Place{Line: 2}, Start: 20 * time.Second, Violations: []record.Violation{{Message: "two leaders"}},
		Explanation: record.Explanation{Evidence: &record.Evidence{Messages: []string{"vote"}}},
	}}
	g.Run.LeftOut = map[string]uint64{"log lines": 7}
	return g.Finish(30 * time.Second)
}

func TestBrowserShowsAProgram(t *testing.T) {
	b := openTab(t, 1280, 900)
	url := pageOf(t, twoLeaders())
	b.open(url)
	b.picture("program")
	for selector, want := range map[string][]string{
		"#moment-time":       {"20.000 s"},
		"#window":            {"16.000 s to 20.900 s"},
		"#diagram .of-fault": {"cannot reach bob", "does not hear alice"},
		"#diagram .of-event": {"<b>elected"},
		"#diagram .truth title": {
			"line 2: metric leader = 1\nalice: 1.000 s to 21.000 s", "line 2: metric leader = 1\nbob: 20.000 s to 30.000 s",
		},
		"#diagram .cross title":          {"dropped: alice to bob: text of into the fault\nid into the fault, 18.500 s\npartition alice -> bob"},
		"#diagram .evidence .ring title": {"carol to bob: text of vote\nid vote, 5.0ms after it was sent"},
		"#diagram .op.unknown title":     {"carol: put 2 ✗ timeout\n19.000 s"},
		"#diagram-legend li": {
			"true: metric leader = 1", "evidence of the failure", "message, sent and delivered", "dropped or refused",
			"event of the program", "operation", "operation with unknown effect", "partition, a colour for each side",
		},
		"#left-out":               {"The record of this run left out 7 log lines."},
		"#beliefs h2, #spread h2": {},
	} {
		js := fmt.Sprintf(`[...document.querySelectorAll(%q)].filter(e => !e.closest("[hidden]")).map(e => e.textContent)`, selector)
		if d := cmp.Diff(want, eval[[]string](b, js)); d != "" {
			t.Errorf("%s (-want +got):\n%s", selector, d)
		}
	}
	b.quiet(url)
}

func TestBrowserShowsRouters(t *testing.T) {
	g := newGenerator(1, "routers", 2)
	for _, active := range []bool{true, false} {
		move := event.MachineFault(event.Router, "alice", string(nat.Move), active)
		g.Emit(time.Second, "alice", &eventv1.Event{What: &eventv1.Event_Fault{Fault: move}})
	}
	old := netip.MustParseAddrPort("100.64.0.1:4000")
	g.Emit(2*time.Second, "bob", event.RouterDrop(nat.Packet{Router: "alice", From: "bob", To: "alice", Address: old, Why: nat.Moved}))
	b := openTab(t, 1280, 900)
	url := pageOf(t, g.Finish(3*time.Second))
	b.open(url)
	b.picture("routers")
	got := eval[[]string](b, `[...document.querySelectorAll("#diagram :is(.reset, .cross) title")].map(e => e.textContent)`)
	want := []string{
		"1.000 s router alice move",
		"2.000 s alice's router dropped UDP for 100.64.0.1:4000 from bob, because it had moved to another address",
	}
	if d := cmp.Diff(want, got); d != "" {
		t.Errorf("(-want +got):\n%s", d)
	}
	b.quiet(url)
}

// TestBrowserShowsEvidenceInACrowd opens a run of 50 peers and 100,000 messages at a stale read.
func TestBrowserShowsEvidenceInACrowd(t *testing.T) {
	g := newGenerator(1, "crowd", 50)
	for i := range 100_000 {
		g.packet(time.Duration(i)*ms/2, fmt.Sprint(i), g.Run.Peers[i%50], g.Run.Peers[(i+1+i/50%49)%50], true)
	}
	g.Run.Operations = []record.Operation{
		{Peer: "p7", Line: "put x 2", Start: 44 * time.Second, End: 44100 * ms, Workload: 3},
		{Peer: "p31", Line: "get x", Result: new("1"), Start: 45 * time.Second, End: 45100 * ms, Workload: 3},
	}
	s := g.Step(3, "", "workload register", 0, 50*time.Second)
	s.Status, s.Err = record.Failed, "p31 read 1 after p7 wrote 2"
	s.Evidence = &record.Evidence{Operations: g.Run.Operations, Messages: []string{"88106"}}
	b := openTab(t, 1280, 900)
	url := pageOf(t, g.Finish(50*time.Second))
	t.Logf("the page was drawn after %s", b.open(url))
	b.picture("crowd")
	if s := eval[string](b, momentTime); s != "45.100 s" {
		t.Errorf("the page opens at %s, want the end of the read", s)
	}
	begin := time.Now()
	b.click("#zoom-all")
	t.Logf("the whole run was drawn after %s", time.Since(begin))
	if n := eval[int](b, `document.querySelectorAll("#diagram .op.evidence, #diagram .evidence .ring").length`); n != 3 {
		t.Errorf("%d pieces of evidence are drawn, want 3", n)
	}
	if n := eval[int](b, `document.querySelectorAll("#diagram svg *").length`); n > 5000 {
		t.Errorf("the diagram has %d elements, want at most 5000", n)
	}
	if s := eval[string](b, `document.querySelector("#left-out").textContent`); !strings.Contains(s, "no room for 80,000 events") {
		t.Errorf("the page says %q, want that it has no room for 80,000 events", s)
	}
	b.quiet(url)
}
