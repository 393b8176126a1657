package explore

import (
	"context"
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/chaos"
	"peerlab.example/peerlab/internal/record"
)

// TestNamedKinds searches suites in which only the third seed has a fault: a kill by the last line.
func TestNamedKinds(t *testing.T) {
	t.Parallel()
	for src, want := range map[string]struct {
		ok       bool
		warnings int
	}{
		"peers alice\nlab chaos kill,stop for 1s":                {true, 1},
		"strict\npeers alice\nlab chaos kill,stop for 1s":        {false, 0},
		"strict\npeers alice\nlab chaos kill for 1s":             {true, 0},
		"strict\npeers alice\nlab chaos for 1s":                  {true, 0},
		"strict\npeers alice\n[!sim] lab chaos kill,stop for 1s": {true, 0},

		"strict\npeers alice\nlab chaos kill for 1s\nlab kill alice": {false, 0},
		"peers alice\nlab chaos kill for 1s\nlab kill alice":         {true, 1},
	} {
		cfg := config(t, func(_ context.Context, seed uint64) (*record.Run, error) {
			run := passed()
			if seed == 3 {
				run.TimedFaults = timed(kill("alice", chaos.KillOptions{}))
				run.TimedFaults[0].Line = 1 + strings.Count(src, "\n")
			}
			return run, nil
		})
		cfg.Suite, cfg.Spec.Sources = read(t, "named.lab", src), [][]byte{[]byte(src)}
		found, err := Run(t.Context(), cfg)
		if err != nil || found.OK() != want.ok || len(found.Totals.Warnings) != want.warnings {
			t.Errorf("%q: got error %v, OK %t and the warnings %v, want %+v", src, err, found.OK(), found.Totals.Warnings, want)
		}
	}
}

func TestNotInjectedNamesOnlyPossibleKinds(t *testing.T) {
	t.Parallel()
	s, found := read(t, "x.lab", "peers alice\nlab chaos kill for 1s"), &Findings{}
	if got := found.NotInjected(s); got != "" {
		t.Errorf("without chaos, got %q", got)
	}
	found.addInjected([]chaos.Kind{chaos.Kill})
	got := found.NotInjected(s)
	if !strings.Contains(got, "stop") || strings.Contains(got, "kill") || strings.Contains(got, "freeze") {
		t.Errorf("got %q, want stop, but neither the injected kill nor the impossible freeze", got)
	}
}
