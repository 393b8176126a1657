package explore

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"peerlab.example/peerlab/internal/chaos"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testkit/released"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

// gappy is a run that passes with a kill, a crash, six operations, and some warnings in even seeds.
func gappy(_ context.Context, seed uint64) (*record.Run, error) {
	run := passed()
	run.Peers, run.Duration = []string{"alice", "bob"}, time.Minute
	run.Lives = []record.Life{{Peer: "alice", To: time.Second, End: "kill"}, {Peer: "bob", To: time.Second, End: "died"}}
	run.TimedFaults = timed(kill("alice", chaos.KillOptions{}))
	run.Operations = []record.Operation{
		{Outcome: record.OutcomeOK, Start: 2 * time.Second, End: 3 * time.Second}, // not of a workload
		{Outcome: record.OutcomeOK, Workload: 5, End: time.Millisecond},           // before the kill
		{Outcome: record.OutcomeUnknown, Workload: 5},                             // cut off by it
		{Outcome: record.OutcomeOK, Workload: 5, End: 2 * time.Second},
		{Outcome: record.OutcomeUnknown, Workload: 5, Start: 2 * time.Second},
		{Outcome: record.OutcomeFailed, Workload: 5, Start: 2 * time.Second, End: 3 * time.Second},
	}
	if seed%2 == 1 {
		return run, nil
	}
	warnings := func(kind record.WarningKind, peer string) []record.Warning {
		return []record.Warning{kind.At([]string{peer}, "%s in %d", peer, seed)}
	}
	run.Steps = []record.Step{
		{Line: 5, Text: "load", CheckResult: record.CheckResult{Warnings: warnings(record.Silent, "alice")}},
		{Line: 5, Text: "load", CheckResult: record.CheckResult{Warnings: warnings(record.Silent, "bob")}},
		{Line: 5, Text: "load", CheckResult: record.CheckResult{Warnings: warnings(record.Thin, "bob")}},
	}
	run.Invariants = []record.Invariant{{Place: record.Place{File: "rules.lab", Line: 5}, Text: "rule", OK: true, CheckResult: record.CheckResult{Warnings: warnings(record.Silent, "bob")}}}
	run.Warnings = []record.Warning{{Kind: record.Tolerated, Topic: fmt.Sprint(seed % 4), Text: "odd"}}
	return run, nil
}

func TestTotals(t *testing.T) {
	t.Parallel()
	line := record.Place{File: "small.lab", Line: 5}
	want := Totals{
		Faults:       map[string]int{record.Kill: 6},
		Operations:   map[record.Outcome]int{record.OutcomeOK: 18, record.OutcomeUnknown: 12, record.OutcomeFailed: 6},
		DuringFaults: record.RequestCounts{Requests: 24, OK: 6},
		Warnings: []WarningSum{
			{Kind: record.Tolerated, Topic: "0", Count: 1, Runs: 1, Seed: 4, Example: "odd"},
			{Kind: record.Tolerated, Topic: "2", Count: 2, Runs: 2, Seed: 2, Example: "odd"},
			{Place: record.Place{File: "rules.lab", Line: 5}, Text: "rule", Kind: record.Silent, Count: 3, Runs: 3, Seed: 2, Example: "bob in 2"},
			{Place: line, Text: "load", Kind: record.Silent, Count: 6, Runs: 3, Seed: 2, Example: "alice in 2"},
			{Place: line, Text: "load", Kind: record.Thin, Count: 3, Runs: 3, Seed: 2, Example: "bob in 2"},
		},
	}
	cfg := config(t, gappy)
	for name, search := range map[string]func() (*Findings, error){
		"one search": func() (*Findings, error) { return Run(t.Context(), cfg) },
		"shards":     func() (*Findings, error) { return Merge(t.Context(), cfg, origin, writeShards(t, cfg, 3)) },
	} {
		found, err := search()
		if err != nil || !found.OK() {
			t.Fatalf("%s: got error %v and findings %+v, want a pass", name, err, found)
		}
		if d := cmp.Diff(want, found.Totals); d != "" {
			t.Errorf("%s (-want +got):\n%s", name, d)
		}
	}
}

// A run counts only for its first inconclusive line, but the totals have all such lines, unless
// the run has failed.
func TestTotalsOfInconclusiveLines(t *testing.T) {
	t.Parallel()
	found, err := Run(t.Context(), config(t, func(_ context.Context, seed uint64) (*record.Run, error) {
		run := passed()
		run.Invariants = []record.Invariant{{Place: record.Place{Line: 2}, Text: "guard", OK: true, CheckResult: record.CheckResult{Result: record.Inconclusive, Err: "no message"}}}
		if seed > 4 {
			run.Steps = []record.Step{{Line: 5, Text: "check", Status: record.Failed, CheckResult: record.CheckResult{Result: record.Inconclusive, Err: "no answer"}}}
		}
		if seed == 1 {
			run.Problems = []record.Problem{{Text: "alice died"}}
		}
		return run, nil
	}))
	if err != nil || found.Failed != 1 {
		t.Fatalf("got error %v and findings %+v, want one failure", err, found)
	}
	want := []WarningSum{
		{Place: record.Place{File: "small.lab", Line: 2}, Text: "guard", Kind: inconclusiveWarning, Count: 5, Runs: 5, Seed: 2, Example: "no message"},
		{Place: record.Place{File: "small.lab", Line: 5}, Text: "check", Kind: inconclusiveWarning, Count: 2, Runs: 2, Seed: 5, Example: "no answer"},
	}
	if d := cmp.Diff(want, found.Totals.Warnings); d != "" {
		t.Errorf("gaps (-want +got):\n%s", d)
	}
}

// Only their checksums keep another build from merging the shards of a release, even those without totals.
func TestReleasedShards(t *testing.T) {
	t.Parallel()
	for commit, want := range map[string]struct {
		dir          string
		runs, failed int
	}{
		"507cfcdb": {"shards", 6, 4},
		"7e9205a5": {"shards", 6, 4},
		"f8c03135": {"shards", 6, 2},
		"b45cdd02": {"native/shards", 4, 4},
	} {
		dir := t.TempDir()
		if err := os.CopyFS(dir, released.Files(commit)); err != nil {
			t.Fatal(err)
		}
		files, _ := filepath.Glob(filepath.Join(dir, want.dir, "*.json"))
		var first shardFile
		if err := json.Unmarshal([]byte(testfile.Read(t, files[0])), &first); err != nil {
			t.Fatal(err)
		}
		cfg := config(t, gappy)
		cfg.Shrink = 0
		found, err := Merge(t.Context(), cfg, first.Origin, files)
		if err != nil || found.Runs != want.runs || found.Failed != want.failed {
			t.Errorf("%s: got error %v and findings %+v, want %+v", commit, err, found, want)
		}
		if found, err := Merge(t.Context(), cfg, Origin{Suite: first.Origin.Suite, Build: "other"}, files); found != nil {
			t.Errorf("%s: another build got error %v and findings %+v, want only an error", commit, err, found)
		}
	}
}
