package explore

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

var origin = Origin{Suite: "s", Build: "b"}

// writeShards runs all shards of a search, and returns their files.
func writeShards(t testing.TB, cfg Config, of uint64) (files []string) {
	t.Helper()
	dir := t.TempDir()
	for n := range of {
		cfg.Shard = Shard{n + 1, of}
		var out bytes.Buffer
		found, err := Run(t.Context(), cfg)
		if err != nil || found.Never() > 0 || found.WriteShard(&out, origin) != nil {
			t.Fatalf("shard %d: got error %v and findings %+v", n+1, err, found)
		}
		files = append(files, filepath.Join(dir, fmt.Sprint(n+1)))
		testfile.Write(t, files[n], out.Bytes())
	}
	return files
}

// mixed returns a config whose seeds have all kinds of results.
func mixed(t testing.TB) Config {
	t.Helper()
	cfg := chaotic(t, func(src []byte) bool { return bytes.Contains(src, []byte("kill bob")) })
	fails := cfg.Run
	cfg.Run = func(ctx context.Context, spec *sim.Spec) (*record.Run, error) {
		if spec.Seed%7 == 0 {
			return fails(ctx, spec)
		}
		run := passed()
		run.Steps = []record.Step{
			{Line: 2, Kind: record.SometimesStep, Text: "once", Status: record.Passed, Seen: spec.Seed == 13},
			{Line: 3, Kind: record.SometimesStep, Text: "never", Status: record.Passed, Duration: time.Duration(spec.Seed%1000) * time.Millisecond},
		}
		run.Operations, run.Warnings = []record.Operation{{}}, []record.Warning{record.Silent.At(nil, "in %d", spec.Seed)}
		if result, ok := map[uint64]record.Result{1: record.Inconclusive, 2: record.Undecided}[spec.Seed%10]; ok {
			run.Invariants = []record.Invariant{{CheckResult: record.CheckResult{Result: result}}}
		}
		return run, nil
	}
	return cfg
}

func describe(f *Findings) string {
	text := fmt.Sprintln(f.OK(), f.Complete, f.First, f.Last, f.Runs, f.Failed, f.Inconclusive, f.Undecided, f.Never(), f.Durations, f.Totals)
	for _, g := range f.Failures() {
		text += fmt.Sprintln(g.What, g.Why, g.Seeds, g.Run != nil)
		if g.Shrunk != nil {
			text += string(g.Shrunk.File)
		}
	}
	return text
}

func TestShardsGiveTheSameFindings(t *testing.T) {
	t.Parallel()
	cfg := mixed(t)
	cfg.First, cfg.Last = 5, 44
	whole, err := Run(t.Context(), cfg)
	if err != nil || whole.Never() != 1 || len(whole.Failures()) != 2 || whole.Durations[0].Max != record.Number(44*time.Millisecond) {
		t.Fatalf("got error %v and the findings:\n%s", err, describe(whole))
	}
	for _, of := range []uint64{1, 4, 7, 50} {
		merged, err := Merge(t.Context(), cfg, origin, writeShards(t, cfg, of))
		if err != nil {
			t.Fatal(err)
		}
		if got, want := describe(merged), describe(whole); got != want {
			t.Errorf("%d shards: got\n%swant\n%s", of, got, want)
		}
	}
}

// One shard may be inconclusive, but not all.
func TestInconclusiveShards(t *testing.T) {
	t.Parallel()
	for conclusive, want := range map[uint64]bool{0: false, 3: true} {
		cfg := config(t, func(_ context.Context, seed uint64) (*record.Run, error) {
			if seed == conclusive {
				return passed(), nil
			}
			return &record.Run{Over: true, Invariants: []record.Invariant{{CheckResult: record.CheckResult{Result: record.Inconclusive}}}}, nil
		})
		if found, err := Merge(t.Context(), cfg, origin, writeShards(t, cfg, 2)); err != nil || found.OK() != want {
			t.Errorf("if seed %d is conclusive: got error %v and findings %+v, want OK to be %t", conclusive, err, found, want)
		}
	}
}

func TestMergeRefuses(t *testing.T) {
	t.Parallel()
	cfg := mixed(t)
	files := writeShards(t, cfg, 2)
	edited := func(old, other string) []string {
		data, err := os.ReadFile(files[1])
		file := filepath.Join(t.TempDir(), "edited")
		if err != nil || os.WriteFile(file, bytes.Replace(data, []byte(old), []byte(other), 1), 0o600) != nil {
			t.Fatal("cannot copy the file", err)
		}
		return []string{files[0], file}
	}
	for want, files := range map[string][]string{
		"no shard results found":    nil,
		"missing shard is 1/2":      files[1:],
		"shard 1/2 is also in":      {files[0], files[1], files[0]},
		"incomplete shard result":   edited("}\n", ""),
		"unsupported format 2":      edited(`"shard_format":1`, `"shard_format":2`),
		"not a shard result":        edited(`"number":2`, `"number":3`),
		"a different suite":         edited(`"suite":"s"`, `"suite":"t"`),
		"a different build":         edited(`"build":"b"`, `"build":"c"`),
		"--seeds, --for or shard":   edited(`"last_seed":1`, `"last_seed":2`),
		"shard count differs":       edited(`"of":2`, `"of":3`),
		"stopped early":             edited(`"complete":true`, `"complete":false`),
		"shard 2/2 stopped early; ": edited(`"runs":0`, `"runs":1`),
	} {
		if found, err := Merge(t.Context(), cfg, origin, files); found != nil || err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got error %v and findings %+v, want only an error with %q", err, found, want)
		}
	}
}

// BenchmarkMerge merges 1,000 shards with a million seeds, of which a seventh has failed.
func BenchmarkMerge(b *testing.B) {
	cfg := mixed(b)
	cfg.Last = 1_000_000
	files := writeShards(b, cfg, 1000)
	b.ReportAllocs()
	for b.Loop() {
		if _, err := Merge(b.Context(), cfg, origin, files); err != nil {
			b.Fatal(err)
		}
	}
}

// Each shard of a search with a time has its own first seed. Some of its runs must still end as usual.
func TestShardsWithTimeEndPeersAsUsual(t *testing.T) {
	t.Parallel()
	cfg := config(t, nil)
	cfg.First, cfg.Last, cfg.For, cfg.Shard, cfg.Jobs = 1, 200, time.Hour, Shard{2, 10}, 1
	usual := 0
	cfg.Run = func(_ context.Context, spec *sim.Spec) (*record.Run, error) {
		if !spec.Abrupt {
			usual++
		}
		return passed(), nil
	}
	if found, err := Run(t.Context(), cfg); err != nil || found.Runs != 20 || usual != 2 {
		t.Errorf("got error %v, and %d of %d runs that end as usual, want 2 of 20", err, usual, found.Runs)
	}
}

// With a time, the first seeds may only differ if the shards have chosen them.
func TestMergeRefusesOtherSeedsWithTime(t *testing.T) {
	t.Parallel()
	cfg := mixed(t)
	cfg.First, cfg.Last, cfg.For = 1, 20, time.Hour
	one := writeShards(t, cfg, 2)[0]
	cfg.First = 19
	found, err := Merge(t.Context(), cfg, origin, []string{one, writeShards(t, cfg, 2)[1]})
	if found != nil || err == nil || !strings.Contains(err.Error(), "--seeds, --for or shard") {
		t.Errorf("got error %v and findings %+v, want only an error about --seeds", err, found)
	}
}
