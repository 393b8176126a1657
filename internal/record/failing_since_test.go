package record

import (
	"slices"
	"strings"
	"testing"
	"time"
)

// TestFaultsAroundTheLastSuccess kills bob once a second, 30 times. alice gets a write and a read
// each 100 ms, until 40 s.
func TestFaultsAroundTheLastSuccess(t *testing.T) {
	t.Parallel()
	const broken, usual = 100, "22 earlier faults, and then:" // broken is the request at 10 s
	const around = "8 of 30 faults: the latest, and those around 10.000 s, when requests began to fail"
	for name, tt := range map[string]struct {
		fails func(n int, what string) bool
		title string
	}{
		"all fail":            {func(n int, _ string) bool { return n >= broken }, around},
		"after a recovery":    {func(n int, _ string) bool { return n >= broken || n/10 == 2 }, around},
		"only writes fail":    {func(n int, what string) bool { return n >= broken && what == "write" }, around},
		"a quarter fails":     {func(n int, _ string) bool { return n >= broken && n%4 == 0 }, around},
		"none fails":          {func(int, string) bool { return false }, usual},
		"none has succeeded":  {func(int, string) bool { return true }, usual},
		"it has recovered":    {func(n int, _ string) bool { return n >= broken && n < 350 }, usual},
		"it broke at the end": {func(n int, _ string) bool { return n >= 299 }, usual},
	} {
		run := &Run{Peers: []string{"alice", "bob"}}
		for i := range time.Duration(31) {
			run.Lives = append(run.Lives, Life{Peer: "bob", From: i*time.Second + time.Millisecond, To: (i + 1) * time.Second, End: "kill"})
		}
		run.Lives[30].End, run.Lives[30].State = "", Up
		for n := range 401 {
			for _, what := range []string{"write", "read"} {
				start := time.Duration(n) * 100 * time.Millisecond
				o := Operation{Peer: "alice", Type: what, Start: start, End: start + time.Millisecond}
				if tt.fails(n, what) {
					o.Err = "status 500"
				}
				run.Operations = append(run.Operations, o, Operation{Peer: "bob", Type: what, Start: start, End: o.End})
			}
		}
		got := run.FaultLines(40*time.Second, []string{"alice"})
		lists := func(at string) bool {
			return slices.ContainsFunc(got, func(line string) bool { return strings.HasPrefix(line, "kill bob, from "+at) })
		}
		if len(got) != 9 || got[0] != tt.title || !lists("30.000") || lists("10.000") != (tt.title == around) {
			t.Errorf("%s: got %q, want the title %q", name, got, tt.title)
		}
	}
}
