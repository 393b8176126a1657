package record

import (
	"strings"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
)

func TestCountsInWords(t *testing.T) {
	t.Parallel()
	for want, c := range map[string]Counts{
		"0 steps, 1 invariant, 1 failed": {Violated: 1}, "1 step, 1 running": {Running: 1}, "5 steps, 4 invariants, 3 skipped": {Passed: 2, Skipped: 3, Satisfied: 4},
		"1 step, 1 problem with peers": {Passed: 1, Problems: 1},
	} {
		if got := c.String(); got != want {
			t.Errorf("%+v: %q, want %q", c, got, want)
		}
	}
}

// TestRunFailsWithoutAFailedStep checks failures that do not belong to a step.
func TestRunFailsWithoutAFailedStep(t *testing.T) {
	t.Parallel()
	for name, r := range map[string]*Run{
		"a problem": {Problems: []Problem{{Text: "bob died"}}}, "an invariant": {Invariants: []Invariant{{Name: "no-duplicates"}}},
		"an interruption": {Interrupted: true},
	} {
		if r.OK() {
			t.Errorf("the run passes in spite of %s", name)
		}
	}
}

// TestFirstFailure checks that a death comes before the steps that failed because of it.
func TestFirstFailure(t *testing.T) {
	t.Parallel()
	r := &Run{
		Steps:       []Step{{Text: "expect", Status: Failed, Start: ms, Duration: 5 * ms}, {Text: "msg", Status: Passed}},
		Problems:    []Problem{{Text: "bob failed", At: 9 * ms}, {Text: "alice died", At: 2 * ms}},
		Interrupted: true, Duration: 10 * ms,
	}
	got := phrase.Each(r.Failures(), func(s Step) string { return s.Text })
	if got, want := strings.Join(got, ", "), "alice died, expect, bob failed, interrupted"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestOutputsAreBetweenDetails(t *testing.T) {
	t.Parallel()
	s := Step{CheckResult: CheckResult{Details: []string{"a", "b", "c"}}, Outputs: []Output{{Peer: "x", Lines: []string{"1", "2"}, After: 1}, {Peer: "y", Lines: []string{"3"}, After: 2}}}
	if got, want := strings.Join(s.Lines(), ", "), "a, x | 1, x | 2, b, y | 3, c"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	for _, after := range []int{-1, 0, 9} { // someone may have edited the file
		s.Outputs[1].After = after
		if n := len(s.Lines()); n != 6 {
			t.Errorf("with after=%d, there are %d lines, want 6", after, n)
		}
	}
	s.Err = "b"
	if n := len(s.Lines()); n != 5 {
		t.Errorf("there are %d lines, want 5 without the error itself", n)
	}
}

const ms = time.Millisecond

func TestCount(t *testing.T) {
	t.Parallel()
	r := &Run{
		Steps:      []Step{{Status: Passed}, {Status: Passed}, {Status: Failed}, {Status: Skipped}},
		Running:    []Step{{}},
		Problems:   []Problem{{}},
		Invariants: []Invariant{{OK: true}, {}, {}},
	}
	if got, want := r.Count(), (Counts{Passed: 2, Failed: 1, Skipped: 1, Running: 1, Problems: 1, Satisfied: 1, Violated: 2}); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
