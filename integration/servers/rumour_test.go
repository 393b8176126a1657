package servers

import (
	"math"
	"os/exec"
	"strings"
	"testing"
	"time"

	"peerlab.example/peerlab/integration/program"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/report"
)

// TestRumour holds the measures of push gossip against theory. The program has nothing to tune, so a
// deviation is a fault of the lab. Each tolerance is at least four standard errors.
func TestRumour(t *testing.T) {
	peerlab := program.Peerlab(t, program.Simulates)
	const round = 100 * time.Millisecond
	for _, tt := range []struct {
		name, params, measure string
		want, tolerance       float64
	}{
		// If each peer forwards once to f others, the share is the root of s = 1 - exp(-f s).
		{"share", "fanout=3 rumours=50", "spread.reached", 0.940, 0.02},
		// If each peer tells one other in each round, all know after about log₂ n + ln n + 1.2 rounds.
		// See Doerr and Künnemann, Tight Analysis of Randomized Rumor Spreading in Complete Graphs.
		{"rounds", "fanout=1 rounds=15 rumours=20", "spread.last", 12.3 * float64(round), 1.25 * float64(round)},
	} {
		t.Run(tt.name, func(t *testing.T) {
			dir := t.TempDir()
			args := []string{"coordinator", "run", "--runner", "sim", "--seed", "1", "--report", dir, "--set", "n=100"}
			for param := range strings.FieldsSeq(tt.params) {
				args = append(args, "--set", param)
			}
			cmd := exec.CommandContext(t.Context(), peerlab, append(args, "../../examples/rumour/rumour.lab")...)
			if out, err := cmd.CombinedOutput(); err != nil {
				t.Fatalf("%v\n%s", err, out)
			}
			if got := measureIn(t, dir, tt.measure); math.Abs(float64(got.Mean)-tt.want) > tt.tolerance {
				t.Errorf("got %s, want a mean of %s", got, got.Format(record.Number(tt.want)))
			}
		})
	}
}

func measureIn(t *testing.T, dir, name string) record.Measure {
	t.Helper()
	run, err := report.Read(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range run.Measures {
		if m.Name == name {
			return m
		}
	}
	t.Fatalf("the run has no measure %s", name)
	return record.Measure{}
}
