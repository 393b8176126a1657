package explore

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"peerlab.example/peerlab/internal/chaos"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/testkit/property"
)

// TestShrink mixes a few necessary faults with others. Only the necessary ones must remain, as
// short as possible.
func TestShrink(t *testing.T) {
	t.Parallel()
	const unit = 10 * time.Millisecond
	property.Check(t, func(t *rapid.T) {
		var faults []record.TimedFault
		for i := range rapid.IntRange(1, 60).Draw(t, "faults") {
			faults = append(faults, record.TimedFault{Line: i, For: unit * time.Duration(rapid.IntRange(1, 300).Draw(t, "length"))})
		}
		needed := map[int]time.Duration{} // the necessary length of a fault, by its line
		for _, f := range rapid.SliceOfN(rapid.SampledFrom(faults), 1, 4).Draw(t, "needed") {
			needed[f.Line] = unit * time.Duration(rapid.IntRange(1, int(f.For/unit)).Draw(t, "at least"))
		}
		fails := func(_ context.Context, faults []record.TimedFault) bool {
			met := 0
			for _, f := range faults {
				if least, ok := needed[f.Line]; ok && f.For >= least {
					met++
				}
			}
			return met == len(needed)
		}
		got := weakenFaults(t.Context(), dropFaults(t.Context(), faults, fails), fails)
		if len(got) != len(needed) || !fails(t.Context(), got) {
			t.Fatalf("%d of %d faults are left, want the %d necessary ones", len(got), len(faults), len(needed))
		}
		for _, f := range got {
			if f.For >= 2*needed[f.Line]+unit {
				t.Errorf("a remaining fault lasts %s, although %s is enough", f.For, needed[f.Line])
			}
		}
	})
}

// TestMerge has a failure that needs an absence of 3 s. Two faults cause that, and each could do it alone.
func TestMerge(t *testing.T) {
	t.Parallel()
	faults := []record.TimedFault{
		{What: "router alice forget", At: time.Second},
		{What: "freeze alice", At: time.Second, For: 2 * time.Second},
		{What: "kill alice", At: 3 * time.Second, For: time.Second},
	}
	fails := func(_ context.Context, faults []record.TimedFault) bool {
		var away time.Duration
		for _, f := range faults {
			away += f.For
		}
		return away >= 3*time.Second
	}
	for longest, want := range map[time.Duration][]record.TimedFault{
		2 * time.Second: faults[1:],
		3 * time.Second: {{What: "freeze alice", At: time.Second, For: 3 * time.Second}},
	} {
		if d := cmp.Diff(want, mergeNeighbors(t.Context(), faults, longest, fails)); d != "" {
			t.Errorf("faults of at most %s (-want +got):\n%s", longest, d)
		}
	}
}

// timed returns faults without times.
func timed(faults ...chaos.Fault) []record.TimedFault {
	return phrase.Each(faults, record.TimedFault{Line: 4}.With) // the chaos of the suite "small"
}

func kill(peers string, how chaos.KillOptions) chaos.Fault {
	return chaos.Fault{Kind: chaos.Kill, Peers: strings.Split(peers, ","), KillOptions: how}
}

func wantFaults(t *testing.T, faults []record.TimedFault, want ...string) {
	t.Helper()
	if d := cmp.Diff(want, phrase.Each(faults, func(f record.TimedFault) string { return f.What })); d != "" {
		t.Errorf("faults (-want +got):\n%s", d)
	}
}

// TestPlainer checks that only the kills that must be torn or silent stay so.
func TestPlainer(t *testing.T) {
	t.Parallel()
	both := chaos.KillOptions{Torn: true, Silent: true}
	faults := timed(kill("alice,bob", both), kill("carol", both), kill("dan", both))
	got := dropKillOptions(t.Context(), faults, func(_ context.Context, f []record.TimedFault) bool {
		return f[1].Fault.Torn && f[2].Fault.Silent
	})
	wantFaults(t, got, "kill alice,bob", "kill carol torn", "kill dan silent")
}

// TestPlainerInterruptions checks that an interruption remains only if neither a kill nor a stop is enough.
func TestPlainerInterruptions(t *testing.T) {
	t.Parallel()
	into := func(peer string, phase chaos.Phase) chaos.Fault {
		f := kill(peer, chaos.KillOptions{Writing: true})
		f.Into, f.After = phase, time.Second
		return f
	}
	faults := timed(into("alice", chaos.Starting), into("bob", chaos.Stopping), into("carol", chaos.Stopping))
	got := dropKillOptions(t.Context(), faults, func(_ context.Context, f []record.TimedFault) bool {
		return strings.Contains(f[1].What, "stop") && f[2].Equal(faults[2])
	})
	wantFaults(t, got, "kill alice", "stop bob", "kill carol 1s into stop writing")
}

// TestPlainerMoves checks that a move, and its inherited address, remain only if they matter.
func TestPlainerMoves(t *testing.T) {
	t.Parallel()
	move := func(kind chaos.Kind, peer string) chaos.Fault {
		return chaos.Fault{Kind: kind, Peers: []string{peer}, Moves: true, To: "eve"}
	}
	faults := timed(move(chaos.Kill, "alice"), move(chaos.Kill, "bob"), move(chaos.Stop, "carol"), move(chaos.Stop, "dan"))
	got := dropKillOptions(t.Context(), faults, func(_ context.Context, f []record.TimedFault) bool {
		return f[1].Fault.Moves && f[3].Equal(faults[3])
	})
	wantFaults(t, got, "kill alice", "kill bob and move", "stop carol", "move dan to eve")
}

// TestSpare checks that only the peers that matter remain in kills and freezes.
func TestSpare(t *testing.T) {
	t.Parallel()
	faults := timed(kill("alice,bob,carol,dan", chaos.KillOptions{Torn: true}), chaos.Fault{Kind: chaos.Freeze, Peers: []string{"alice", "bob"}})
	got := dropPeers(t.Context(), faults, func(_ context.Context, f []record.TimedFault) bool {
		return strings.Contains(f[0].What, "alice") && strings.Contains(f[0].What, "carol") && strings.Contains(f[1].What, "bob")
	})
	wantFaults(t, got, "kill alice,carol torn", "freeze bob")
}

// TestShardKeepsTypedFaults checks that a merge can simplify the faults that a shard has found.
func TestShardKeepsTypedFaults(t *testing.T) {
	t.Parallel()
	text, err := json.Marshal(failedRun{Faults: timed(kill("alice,bob", chaos.KillOptions{Torn: true}))})
	var got failedRun
	if err := errors.Join(err, json.Unmarshal(text, &got)); err != nil {
		t.Fatal(err)
	}
	wantFaults(t, weakenFaults(t.Context(), got.Faults, func(context.Context, []record.TimedFault) bool { return true }), "kill alice")
}

// TestFewestFaultsFirst lets three seeds fail. The second has the fewest faults before its failure.
func TestFewestFaultsFirst(t *testing.T) {
	t.Parallel()
	cfg := chaotic(t, func(src []byte) bool { return bytes.Contains(src, []byte("kill alice")) })
	run := cfg.Run
	cfg.Last, cfg.Run = 3, func(ctx context.Context, spec *sim.Spec) (*record.Run, error) {
		r, err := run(ctx, spec)
		if spec.Seed == 2 {
			r.TimedFaults[2].At = time.Minute
		}
		return r, err
	}
	if s := onlyGroup(t, cfg).Shrunk; s.Seed != 2 || len(s.Faults) != 1 {
		t.Errorf("got %+v, want one fault of seed 2", s)
	}
}

// TestChurnBecomesABlock checks that a line "lab churn" gives way to a valid block with its departures.
func TestChurnBecomesABlock(t *testing.T) {
	t.Parallel()
	const src = "peers alice bob\nall init\nlab churn stop up 5s down 1s as new for 20s &\n"
	text := newText(read(t, "churn.lab", src), []byte(src), "")
	run := &record.Run{TimedFaults: []record.TimedFault{{Line: 3, What: "stop bob as new", For: 100 * time.Microsecond}}}
	got := string(text.withScriptedFaults(nil, text.randomFaults(run, text.withChaosLines()), 0).src)
	const want = "peers alice bob\nall init\nfaults  for 20s &\n  lab     stop bob as new at 0s for 100µs\nend\n"
	if read(t, "block.lab", got); got != want {
		t.Errorf("got the suite:\n%s\nwant:\n%s", got, want)
	}
}

// TestOtherSeeds lets the seed of the search need all faults. One other seed needs only the last.
func TestOtherSeeds(t *testing.T) {
	t.Parallel()
	s := onlyGroup(t, chaotic(t, func(src []byte) bool {
		return bytes.Count(src, []byte("kill")) == 3 ||
			bytes.HasPrefix(src, []byte("seed 4000001\n")) && bytes.Contains(src, []byte("kill carol"))
	})).Shrunk
	if s.Seed != 4000001 || len(s.Faults) != 1 || s.Faults[0].At > 2*time.Second || !bytes.HasPrefix(s.File, []byte("seed 4000001\n")) {
		t.Errorf("got seed %d and the suite:\n%s\nwant an early kill of carol with seed 4000001", s.Seed, s.File)
	}
	s = onlyGroup(t, chaotic(t, func(src []byte) bool { return bytes.Count(src, []byte("kill")) == 3 })).Shrunk
	if s.Seed != 1 || len(s.Faults) != 3 || !bytes.HasPrefix(s.File, []byte("seed 1\n")) {
		t.Errorf("if no other seed helps: got seed %d and the suite:\n%s\nwant all faults with seed 1", s.Seed, s.File)
	}
}

// TestOtherSeedFailsWithoutFaults checks that a fault is not blamed for a failure that does not need it.
func TestOtherSeedFailsWithoutFaults(t *testing.T) {
	t.Parallel()
	g := onlyGroup(t, chaotic(t, func(src []byte) bool {
		return bytes.Count(src, []byte("kill")) == 3 || bytes.HasPrefix(src, []byte("seed 4000001\n"))
	}))
	if s := g.Shrunk; s.Seed != 1 || len(s.Faults) != 3 || !bytes.HasPrefix(s.File, []byte("seed 1\n")) || g.Why != "10 lines" {
		t.Errorf("got seed %d, the reason %q and the suite:\n%s\nwant all faults with seed 1", s.Seed, g.Why, s.File)
	}
}

// chaotic returns a config for the suite small. Its chaos kills each peer, and the run fails. With plain
// lines, a run fails if fails returns true for their text.
func chaotic(t testing.TB, fails func(src []byte) bool) Config {
	t.Helper()
	cfg := config(t, nil)
	cfg.Last = 1
	cfg.Run = func(_ context.Context, spec *sim.Spec) (*record.Run, error) {
		src, run := spec.Sources[0], passed()
		drawn := bytes.Contains(src, []byte("lab chaos"))
		for i, name := range []string{"alice", "bob", "carol"} {
			at := time.Duration(i+1) * 1001 * time.Millisecond
			run.TimedFaults = append(run.TimedFaults, record.TimedFault{Line: 4, At: at, For: 40 * time.Millisecond}.With(kill(name, chaos.KillOptions{})))
		}
		if lines := bytes.Count(src, []byte("\n")); drawn || fails(src) {
			run.Steps = []record.Step{{Line: lines, Text: "alice msg hello", Start: 3500 * time.Millisecond, Status: record.Failed, CheckResult: record.CheckResult{Err: fmt.Sprint(lines, " lines")}}}
		}
		return run, nil
	}
	return cfg
}

func onlyGroup(t *testing.T, cfg Config) *Group {
	t.Helper()
	found, err := Run(t.Context(), cfg)
	if err != nil || len(found.Groups) != 1 {
		t.Fatalf("got error %v and findings %+v, want 1 group", err, found)
	}
	return found.Groups[0]
}

// TestPlainLines checks the suite that repeats a failure, and that the explanation comes from its run.
func TestPlainLines(t *testing.T) {
	t.Parallel()
	g := onlyGroup(t, chaotic(t, func(src []byte) bool { return bytes.Contains(src, []byte("kill bob")) }))
	want := `seed 1
peers alice bob carol
invariant no-duplicates
all init
  [sim] faults  for 20s &
    lab     kill bob at 2s for 10ms
  end
alice msg hello
`
	if d := cmp.Diff(want, string(g.Shrunk.File)); d != "" {
		t.Errorf("the suite (-want +got):\n%s", d)
	}
	read(t, "found.lab", string(g.Shrunk.File))
	if g.What != "small.lab:5: alice msg hello" || g.Why != "8 lines" || g.Shrunk.From != 3 || !g.Shrunk.Repeats {
		t.Errorf("got %+v and %+v, want line 5, the run with 8 lines, and 3 faults before", g, g.Shrunk)
	}
}

// TestShrinkUndecided checks that a check without a verdict, as after silent peers, gets its faults, too.
func TestShrinkUndecided(t *testing.T) {
	t.Parallel()
	cfg := chaotic(t, func(src []byte) bool { return bytes.Contains(src, []byte("kill bob")) })
	fails := cfg.Run
	cfg.Run = func(ctx context.Context, spec *sim.Spec) (*record.Run, error) {
		run, err := fails(ctx, spec)
		for i := range run.Steps {
			run.Steps[i].Result = record.Undecided
		}
		return run, err
	}
	found, err := Run(t.Context(), cfg)
	if err != nil || len(found.WithoutVerdict) != 1 || found.WithoutVerdict[0].Shrunk == nil {
		t.Fatalf("got error %v and findings %+v, want 1 group that is shrunk", err, found)
	}
	if got := found.WithoutVerdict[0].Shrunk.Faults; len(got) != 1 || got[0].What != "kill bob" {
		t.Errorf("got the faults %v, want the kill of bob", got)
	}
}

func TestNothingToRemove(t *testing.T) {
	t.Parallel()
	if s := onlyGroup(t, chaotic(t, func([]byte) bool { return false })).Shrunk; s.Repeats || len(s.Faults) != 3 {
		t.Errorf("if plain lines never fail: got %+v, want all 3 faults, which do not repeat it", s)
	}
	if s := onlyGroup(t, chaotic(t, func([]byte) bool { return true })).Shrunk; !s.Repeats || len(s.Faults) != 0 {
		t.Errorf("if every run fails: got %+v, want no fault", s)
	}
}

// TestEarlyFailure checks that the suite does not wait for chaos after the time of its failure.
func TestEarlyFailure(t *testing.T) {
	t.Parallel()
	src := strings.Replace(small, "for 20s &", "for 20s", 1)
	cfg := chaotic(t, func(src []byte) bool { return bytes.Contains(src, []byte("kill bob")) })
	cfg.Suite, cfg.Spec.Sources = read(t, "small.lab", src), [][]byte{[]byte(src)}
	if file := string(onlyGroup(t, cfg).Shrunk.File); !strings.Contains(file, "faults  for 4s\n") {
		t.Errorf("want a block of 4s in:\n%s", file)
	}
}

// TestShrinkWithinLimits checks that the block has the limits of the chaos, and that a run which would break
// them does not count, even if it also has the failure.
func TestShrinkWithinLimits(t *testing.T) {
	t.Parallel()
	src := strings.Replace(small, "for 20s &", "recovery 1s for 20s at alice,bob,carol at most 1 down &", 1)
	cfg := chaotic(t, func(src []byte) bool { return bytes.Contains(src, []byte("kill bob")) })
	cfg.Suite, cfg.Spec.Sources = read(t, "small.lab", src), [][]byte{[]byte(src)}
	fails := cfg.Run
	cfg.Run = func(ctx context.Context, spec *sim.Spec) (*record.Run, error) {
		run, err := fails(ctx, spec)
		if src := string(spec.Sources[0]); strings.Contains(src, "kill bob") && !strings.Contains(src, "kill alice") {
			run.Steps = append(run.Steps, record.Step{Line: 5, Kind: record.FaultsStep, Status: record.Failed, CheckResult: record.CheckResult{Result: record.Undecided}})
			run.TimedFaults = nil
		}
		return run, err
	}
	s := onlyGroup(t, cfg).Shrunk
	if file := string(s.File); len(s.Faults) != 2 || !strings.Contains(file, "faults  at most 1 down recovery 1s for 20s &\n") {
		t.Errorf("want the limits, and the kills of alice and bob in:\n%s", file)
	}
	read(t, "found.lab", string(s.File))
}

// TestShrinkWithoutRefusedFaults checks that shrinking goes on if the block refuses a fault of its chaos.
func TestShrinkWithoutRefusedFaults(t *testing.T) {
	t.Parallel()
	cfg := chaotic(t, func(src []byte) bool { return bytes.Contains(src, []byte("kill bob")) })
	fails := cfg.Run
	cfg.Run = func(ctx context.Context, spec *sim.Spec) (*record.Run, error) {
		run, err := fails(ctx, spec)
		if bytes.Contains(spec.Sources[0], []byte("kill alice")) {
			run.Steps = append(run.Steps, record.Step{Line: 5, Kind: record.FaultsStep, Status: record.Failed, CheckResult: record.CheckResult{Result: record.Undecided}})
			run.TimedFaults = run.TimedFaults[1:]
			run.TimedFaults[0].Line, run.TimedFaults[1].Line = 5, 5
		}
		return run, err
	}
	if s := onlyGroup(t, cfg).Shrunk; !s.Repeats || len(s.Faults) != 1 || s.Faults[0].What != "kill bob" {
		t.Errorf("got %+v, want the kill of bob", s)
	}
}

// TestNoRunCanBeMade checks that all faults are kept if no further run can start.
func TestNoRunCanBeMade(t *testing.T) {
	t.Parallel()
	cfg := chaotic(t, nil)
	first, broken, seeds := cfg.Run, errors.New("broken"), []uint64{}
	cfg.Last = 6
	cfg.Run = func(ctx context.Context, spec *sim.Spec) (*record.Run, error) {
		if seeds = append(seeds, spec.Seed); len(seeds) > 1 {
			return nil, broken
		}
		return first(ctx, spec)
	}
	found, err := Run(t.Context(), cfg)
	if !errors.Is(err, broken) || len(found.Groups) != 1 {
		t.Fatalf("got error %v and findings %+v, want the error of the second run and 1 group", err, found)
	}
	if s := found.Groups[0].Shrunk; len(s.Faults) != 3 || !slices.Equal(seeds, []uint64{1, 2}) {
		t.Errorf("after the seeds %v, %d faults are left, want all 3 after two runs", seeds, len(s.Faults))
	}
}

// TestShrinkLimit lets each run take a minute. When the time is over, the best result so far remains.
func TestShrinkLimit(t *testing.T) {
	t.Parallel()
	cfg := chaotic(t, func(src []byte) bool { return bytes.Contains(src, []byte("kill alice")) })
	run := cfg.Run
	cfg.Run = func(ctx context.Context, spec *sim.Spec) (*record.Run, error) {
		<-time.After(time.Minute)
		return run(ctx, spec)
	}
	for limit, want := range map[time.Duration]string{ // faults, repeats, unfinished
		0:                 "3 false true",
		150 * time.Second: "3 true true",
		210 * time.Second: "1 true true",
		time.Hour:         "1 true false",
	} {
		synctest.Test(t, func(t *testing.T) {
			cfg.Shrink = limit
			s := onlyGroup(t, cfg).Shrunk
			if got := fmt.Sprint(len(s.Faults), s.Repeats, s.Unfinished); got != want {
				t.Errorf("within %s: got %s, want %s", limit, got, want)
			}
		})
	}
}
