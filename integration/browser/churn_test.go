package browser

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/report"
)

// partition returns a run of five peers with a short partition, a kill, and a failed expectation.
func partition(t testing.TB) *record.Run {
	t.Helper()
	r, err := report.Read("../../internal/report/testdata/partition")
	if err != nil {
		t.Fatal(err)
	}
	for i := range r.Invariants { // the file is older than this field
		r.Invariants[i].AboutMembers = true
	}
	for i := range r.Steps {
		r.Steps[i].AboutMembers = true
	}
	return r
}

// churn returns a run of a hundred peers with this many events: joins, a few kills, and chat.
func churn(events int) *record.Run {
	g := newGenerator(50, "churn", 100)
	all := g.Run.Peers
	for i, name := range all {
		g.Joined(time.Duration(100+i*12)*ms, name, all[:i])
		g.Run.Lives = append(g.Run.Lives, record.Life{Peer: name, From: 50 * ms, To: time.Minute})
	}
	alive := slices.Clone(all)
	for i := range 12 {
		at := 6*time.Second + time.Duration(i)*4*time.Second
		name := alive[g.rng.IntN(len(alive))]
		alive = without(alive, name)
		life := slices.IndexFunc(g.Run.Lives, func(l record.Life) bool { return l.Peer == name })
		g.Run.Lives[life].To, g.Run.Lives[life].End = at, "kill"
		g.Lost(at+1500*ms, name, alive)
		g.Step(10+i, "churn", "lab kill "+name, at, 3*ms)
		g.Step(30+i, "churn", fmt.Sprintf("expect all within 10s members alive = %d", len(alive)), at+5*ms, 2*time.Second)
	}
	for i := 0; len(g.Run.Events) < events; i++ {
		at := 4*time.Second + time.Duration(i)*50*ms
		from := alive[g.rng.IntN(len(alive))]
		g.Message(at, from, fmt.Sprintf("message number %d for everybody", i), without(alive, from), nil)
	}
	g.Run.Events = g.Run.Events[:events]
	g.Run.Sections = []record.Section{{Title: "churn", Start: 5 * time.Second, Duration: 50 * time.Second}}
	return g.Finish(time.Minute)
}
