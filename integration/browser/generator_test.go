package browser

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"peerlab.example/peerlab/internal/record"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

// generator generates a run with realistic events. The same calls with the same seed always give
// the same run.
type generator struct {
	Run    *record.Run
	rng    *rand.Rand
	number map[string]uint64
}

// newGenerator returns a generator for a run with this many peers. Up to five peers are named like
// people. Otherwise they are named p1, p2 and so on.
func newGenerator(seed uint64, suite string, peers int) *generator {
	g := &generator{
		Run: &record.Run{
			Format: record.Format, Over: true, Suite: suite, File: "examples/" + suite + ".lab", Seed: seed, Runner: "process", Version: "v0.5.0",
			Gossip: record.Gossip{Profile: "fast", Interval: 20 * ms, Fanout: 3, RetransmitMult: 4},
			Start:  time.Date(2026, 11, 2, 14, 2, 0, 0, time.UTC), Ready: 180 * ms,
		},
		rng: rand.New(rand.NewPCG(seed, 1)), number: map[string]uint64{},
	}
	names := []string{"alice", "bob", "carol", "dave", "erin"}
	for i := range peers {
		name := fmt.Sprintf("p%d", i+1)
		if peers <= len(names) {
			name = names[i]
		}
		g.Run.Peers = append(g.Run.Peers, name)
	}
	return g
}

// Emit adds an event of a peer.
func (g *generator) Emit(at time.Duration, node string, e *eventv1.Event) {
	e.Node, e.Time, e.MonoNs = node, timestamppb.New(g.Run.Start.Add(at)), int64(at)+1
	g.Run.Events = append(g.Run.Events, record.Event{At: at, Event: e})
}

// spread simulates gossip: in each round, every peer that knows the news sends it to three random
// others. It calls tell once for each peer, when that peer receives the news.
func (g *generator) spread(at time.Duration, first string, to []string, tell func(at time.Duration, node string)) {
	knows := map[string]bool{first: true}
	tell(at, first)
	for round := 1; len(knows) < len(to) && round < 60; round++ {
		told := map[string]bool{}
		for range len(knows) * 3 {
			told[to[g.rng.IntN(len(to))]] = true
		}
		for _, name := range to {
			if told[name] && !knows[name] {
				knows[name] = true
				tell(at+time.Duration(round)*20*ms+time.Duration(g.rng.IntN(8000))*time.Microsecond, name)
			}
		}
	}
}

// member returns the member for a peer, for use in events.
func member(name string) *eventv1.Member {
	return &eventv1.Member{Peer: name, Id: "id-" + name, Addr: "127.0.0.1:7000"}
}

// Joined adds the events of a peer that joins others, while the news spreads among them.
func (g *generator) Joined(at time.Duration, name string, others []string) {
	g.Emit(at, name, &eventv1.Event{What: &eventv1.Event_Joined{Joined: member(name)}})
	for _, o := range others {
		if o != name {
			g.Emit(at+2*ms, name, &eventv1.Event{What: &eventv1.Event_Joined{Joined: member(o)}})
		}
	}
	if len(others) == 0 {
		return
	}
	g.spread(at+3*ms, others[0], others, func(at time.Duration, node string) {
		g.Emit(at, node, &eventv1.Event{What: &eventv1.Event_Joined{Joined: member(name)}})
	})
}

// Lost adds the events of a loss: some peers suspect the lost peer, and the news of the loss
// spreads.
func (g *generator) Lost(at time.Duration, name string, by []string) {
	for _, o := range by[:min(3, len(by))] {
		g.Emit(at-400*ms, o, &eventv1.Event{What: &eventv1.Event_Suspected{Suspected: member(name)}})
	}
	g.spread(at, by[0], by, func(at time.Duration, node string) {
		g.Emit(at, node, &eventv1.Event{What: &eventv1.Event_Lost{Lost: member(name)}})
	})
}

// Message adds the events of a chat message. The peers in the list "to" receive the message. The
// peers in the list "cut" are unreachable, so the sender drops their copies.
func (g *generator) Message(at time.Duration, from, text string, to, cut []string) {
	g.number[from]++
	id := fmt.Sprintf("c0ffee00-0000-4000-8000-%012d/%d", slices.Index(g.Run.Peers, from), g.number[from])
	body := func() *eventv1.Message {
		return &eventv1.Message{App: "chat", Id: id, From: from, Text: text, Seq: g.number[from]}
	}
	sent := body()
	sent.Receivers = append(slices.Clone(to), cut...)
	g.Emit(at, from, &eventv1.Event{What: &eventv1.Event_Sent{Sent: sent}})
	for _, o := range to {
		m := body()
		m.To, m.Hop = o, 1
		later := at + time.Duration(300+g.rng.IntN(4000))*time.Microsecond
		g.Emit(later, o, &eventv1.Event{What: &eventv1.Event_Message{Message: m}})
	}
	for _, o := range cut {
		m := body()
		m.To, m.Reason = o, "the talk has ended"
		g.Emit(at+time.Duration(40+g.rng.IntN(60))*ms, from, &eventv1.Event{What: &eventv1.Event_Dropped{Dropped: m}})
	}
}

// Step adds a step that passed. The caller may modify the returned step until the next call of
// Step.
func (g *generator) Step(line int, section, text string, from, took time.Duration) *record.Step {
	g.Run.Steps = append(g.Run.Steps, record.Step{Line: line, Section: section, Text: text, Status: record.Passed, Start: from, Duration: took})
	return &g.Run.Steps[len(g.Run.Steps)-1]
}

// Finish ends the run and returns it. It sorts and numbers the events.
func (g *generator) Finish(took time.Duration) *record.Run {
	g.Run.Duration = took
	g.Run.Events = g.Run.Aligned()
	seq := map[string]uint64{}
	for _, e := range g.Run.Events {
		seq[e.GetNode()]++
		e.Seq = seq[e.GetNode()]
	}
	return g.Run
}

// without returns the names that are not in gone.
func without(names []string, gone ...string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(n string) bool { return slices.Contains(gone, n) })
}
