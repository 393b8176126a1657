package coordinator

import (
	"slices"
	"testing"

	"peerlab.example/peerlab/internal/experiment/explore"
	"peerlab.example/peerlab/internal/record"
)

func TestBriefReasons(t *testing.T) {
	t.Parallel()
	const twoMore = "… and 2 more lines, which the run prints"
	states := []string{"state   p1  1", "state   p2  1", "state   p3  1", "state   p10  2"}
	faults := []string{"fault   1", "fault   2", "fault   3", "fault   4"}
	output := []string{"bob | 1", "bob | 2", "bob | 3", "bob | 4", "bob | 5", "bob | no space left"}
	stack := slices.Repeat([]string{"stack   main.go"}, 8)
	for name, tt := range map[string]struct {
		why           string
		shrunk        bool
		details, want []string
	}{
		"the end of the output": {"why", false, output, slices.Concat(output[2:], []string{twoMore})},
		"a stack and the proof": {
			"why", false, slices.Concat(stack, []string{"proof"}), slices.Concat(stack[:6], []string{"proof", twoMore}),
		},
		"no figures": {
			"why", false,
			[]string{"value 1", "add: 28 ok, 0 failed, 0 unknown", "checked 45 operations, 0 during faults; 1 more did not succeed"},
			[]string{"value 1"},
		},
		"the blamed states":             {"p2 lacks [p10]", false, states, []string{states[1], states[3], twoMore}},
		"all states, if none is blamed": {"why", false, states, states},
		"all faults":                    {"why", false, faults, faults},
		"few faults after shrinking":    {"why", true, faults, []string{faults[2], faults[3], twoMore}},
	} {
		g := &explore.Group{Place: record.Place{Line: 1}}
		g.Why, g.Details = tt.why, tt.details
		if tt.shrunk {
			g.Shrunk = &explore.Shrunk{Repeats: true, Faults: make([]record.TimedFault, 4)}
		}
		if got, want := briefReasons(g), append([]string{tt.why}, tt.want...); !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
}

func TestOnlyAnExitAfterPowerLossIsBrief(t *testing.T) {
	t.Parallel()
	g := &explore.Group{Sample: explore.Sample{ExitedAfterLoss: true}}
	g.Details = []string{"disk    log", "1", "2", "3", "4", "5", "bad format"}
	want := []string{"disk    log", "3", "4", "5", "bad format", "… and 2 more lines, which the run prints"}
	if got := briefReasons(g); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	g.ExitedAfterLoss = false
	if got := briefReasons(g); !slices.Equal(got, g.Details) {
		t.Errorf("got %q, want all lines", got)
	}
}
