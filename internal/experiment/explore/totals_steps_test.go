package explore

import (
	"strings"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/record"
)

func totalsOfSeeds(steps ...record.Step) *Totals {
	sum := NoTotals()
	for _, s := range steps {
		sum.add(totalsOf(&record.Run{Steps: []record.Step{s}}, 1, "a.lab"))
	}
	return &sum
}

func TestOneSeedTestsKillsDuringACommand(t *testing.T) {
	t.Parallel()
	spared, met := record.Step{Text: "db test", MetKill: new(false)}, record.Step{Text: "db test", MetKill: new(true)}
	if totalsOfSeeds(spared, spared).Untested() == "" {
		t.Error("got no hint, although no seed met a kill")
	}
	if got := totalsOfSeeds(spared, met, spared).Untested(); got != "" {
		t.Errorf("got %q, although one seed met a kill", got)
	}
}

func TestTotalsHaveTheShortestWatch(t *testing.T) {
	t.Parallel()
	step := func(watched *time.Duration) record.Step {
		return record.Step{Repeats: record.RepeatCounts{Values: 10, Repeated: 1, Watched: watched}}
	}
	got := totalsOfSeeds(step(new(time.Hour)), step(new(time.Second)), step(nil)).Repeats
	if got.Values != 30 || got.Repeated != 3 || *got.Watched != time.Second {
		t.Errorf("got %q, want 3 of 30 values and 1s", got.Summary())
	}
}

func TestLoadMustSucceedInOneSeed(t *testing.T) {
	t.Parallel()
	failed, passed := record.Step{Text: "? api buy", Succeeded: new(false)}, record.Step{Text: "? api buy", Succeeded: new(true)}
	if got := totalsOfSeeds(failed, failed).Untested(); !strings.Contains(got, failed.Text) {
		t.Errorf("got %q, want the line that never succeeded", got)
	}
	if got := totalsOfSeeds(failed, passed, failed).Untested(); got != "" {
		t.Errorf("got %q, although the line succeeded in one seed", got)
	}
}
