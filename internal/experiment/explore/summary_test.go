package explore

import (
	"context"
	"encoding/json"
	"fmt"
	"io/fs"
	"math"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"peerlab.example/peerlab/internal/chaos"
	"peerlab.example/peerlab/internal/measure"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testkit/released"
)

// measuring returns a config whose runs have measures of several units. Seed 6 misses a delivery.
func measuring(t *testing.T) Config {
	t.Helper()
	return config(t, func(_ context.Context, seed uint64) (*record.Run, error) {
		delay := measure.New("delay", record.Nanoseconds, []record.Sample{{Value: 1000}})
		if seed == 6 {
			delay = measure.New("delay", record.Nanoseconds, []record.Sample{{Value: record.Never}})
		}
		reached := measure.New("reached", record.Share, []record.Sample{{Value: record.Number(seed) / 10}})
		nothing := measure.New("nothing", record.Nanoseconds, nil)
		nothing.Warnings = []record.Warning{record.Unmeasured.At(nil, "in %d", seed)}
		if seed > 4 {
			delay.Warnings = nothing.Warnings
		}
		kills := timed(kill("alice", chaos.KillOptions{}))
		return &record.Run{Over: true, TimedFaults: kills, Measures: []record.Measure{delay, reached, nothing}}, nil
	})
}

func TestMeasuresSurviveShards(t *testing.T) {
	t.Parallel()
	cfg := measuring(t)
	whole, errWhole := Run(t.Context(), cfg)
	merged, errMerged := Merge(t.Context(), cfg, origin, writeShards(t, cfg, 4))
	if errWhole != nil || errMerged != nil {
		t.Fatal(errWhole, errMerged)
	}
	want := []string{
		"measure delay: p50 1µs, mean never, 1 of 6 missed, 0 without",
		"measure reached: p50 30%, mean 35%, 0 of 6 missed, 0 without",
		"measure nothing: p50 0s, mean 0s, 0 of 0 missed, 6 without",
		"measure delay: 2 runs, in 5",
		"measure nothing: 6 runs, in 1",
	}
	for _, found := range []*Findings{whole, merged} {
		var got []string
		for _, d := range found.Durations {
			const text = "%s: p50 %s, mean %s, %d of %d missed, %d without"
			got = append(got, fmt.Sprintf(text, d.Name, d.Format(d.P50), d.Format(d.Mean), d.Missed, d.Count, d.Without))
		}
		for _, g := range found.Totals.Warnings {
			got = append(got, fmt.Sprintf("%s: %d runs, %s", g.Text, g.Runs, g.Example))
		}
		if d := cmp.Diff(want, got); d != "" {
			t.Error(d)
		}
	}
}

func TestReleasedShardsKeepTheirDurations(t *testing.T) {
	t.Parallel()
	for _, commit := range released.With("shards") {
		text, err := fs.ReadFile(released.Files(commit), "shards/talk.shard-1-of-2.json")
		if err != nil {
			t.Fatal(err)
		}
		var s shardFile
		if err := json.Unmarshal(text, &s); err != nil {
			t.Fatal(err)
		}
		m := newShardMerger(measuring(t), s.Origin)
		err = m.addChecked("old", &s)
		m.sort()
		if all := m.found.Durations; err != nil || len(all) == 0 || all[len(all)-1].Unit != record.Nanoseconds {
			t.Errorf("%s: got error %v and the durations %v", commit, err, all)
		}
	}
}

// One machine, shards and pods give a study the same summaries. None of them runs a failed seed again.
func TestSummariesSurviveShards(t *testing.T) {
	t.Parallel()
	for _, cfg := range []Config{measuring(t), mixed(t)} {
		cfg.Study, cfg.Last = true, 15
		whole, err := Run(t.Context(), cfg)
		if err != nil || len(whole.Summaries) != 15 {
			t.Fatalf("got error %v and %d summaries, want 15", err, len(whole.Summaries))
		}
		files, g := writeShards(t, cfg, 4), gather(t, cfg, 4)
		for i := range 4 {
			_ = attempt(t, g, i, cfg.Run, 1) // the pod is lost after its first run
			if err := attempt(t, g, i, cfg.Run, math.MaxInt); err != nil {
				t.Fatal(err)
			}
		}
		cfg.Run, g.e.cfg.Run = nil, nil
		merged, errMerged := Merge(t.Context(), cfg, origin, files)
		gathered, errGathered := g.Finish(t.Context(), nil)
		if errMerged != nil || errGathered != nil {
			t.Fatal(errMerged, errGathered)
		}
		for _, found := range []*Findings{merged, gathered} {
			if got, want := asJSON(t, found.Summaries), asJSON(t, whole.Summaries); got != want {
				t.Errorf("got  %s\nwant %s", got, want)
			}
		}
		if slices.ContainsFunc(whole.Summaries[0].Measures, func(m record.Measure) bool { return m.Samples != nil }) {
			t.Error("a summary keeps samples")
		}
	}
}

func asJSON(t *testing.T, v any) string {
	t.Helper()
	text, err := json.Marshal(v)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestBrokeOff(t *testing.T) {
	t.Parallel()
	step := func(kind record.StepKind, status record.Status) record.Step {
		return record.Step{Kind: kind, Status: status}
	}
	failed, skipped := step(record.ExpectStep, record.Failed), step(record.LabStep, record.Skipped)
	inLoop := failed
	inLoop.Round = "2/3"
	for name, tt := range map[string]struct {
		run  record.Run
		want bool
	}{
		"the last check":       {record.Run{Steps: []record.Step{failed}}, false},
		"only checks are left": {record.Run{Steps: []record.Step{failed, step(record.ExpectStep, record.Skipped)}}, false},
		"an earlier condition": {record.Run{Steps: []record.Step{skipped, failed}}, false},
		"an invariant":         {record.Run{Invariants: []record.Invariant{{CheckResult: record.CheckResult{Result: record.CheckViolated}}}}, false},
		"a step is left":       {record.Run{Steps: []record.Step{failed, skipped}}, true},
		"rounds are left":      {record.Run{Steps: []record.Step{inLoop}}, true},
		"a command":            {record.Run{Steps: []record.Step{step(record.CommandStep, record.Failed)}}, true},
		"a crash":              {record.Run{Problems: []record.Problem{{Text: "alice died"}}}, true},
	} {
		if !brokeOff(&tt.run) {
			t.Errorf("%s: an aborted run has not broken off", name)
		}
		tt.run.Over = true
		if got := brokeOff(&tt.run); got != tt.want {
			t.Errorf("%s: got %v, want %v", name, got, tt.want)
		}
	}
}
