package explore

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"math"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/sim"
)

// doTask does a task as another machine would, and returns its results, one in each line.
func doTask(t *testing.T, g *Gathering, index int, run Runner) ([]string, error) {
	t.Helper()
	var sent Task
	text, err := json.Marshal(g.Task(index))
	if err := errors.Join(err, json.Unmarshal(text, &sent)); err != nil {
		t.Fatal(err)
	}
	var out bytes.Buffer
	err = sent.Do(t.Context(), 1, run, &out)
	return strings.SplitAfter(strings.TrimSpace(out.String()), "\n"), err
}

// attempt does a task, and passes on at most some lines of its results.
func attempt(t *testing.T, g *Gathering, index int, run Runner, most int) error {
	t.Helper()
	lines, err := doTask(t, g, index, run)
	if err != nil {
		t.Fatal(err)
	}
	return g.Follow(index, strings.NewReader(strings.Join(lines[:min(len(lines), most)], "")))
}

func gather(t *testing.T, cfg Config, shards int) *Gathering {
	t.Helper()
	g, err := Gather(t.Context(), cfg, shards)
	if err != nil {
		t.Fatal(err)
	}
	return g
}

func TestGatheredShardsGiveTheSameFindings(t *testing.T) {
	t.Parallel()
	cfg := mixed(t)
	cfg.First, cfg.Last = 5, 44
	whole, err := Run(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	for _, shards := range []int{1, 4, 50} {
		found := 0
		cfg.Found = func(*Group) { found++ }
		g := gather(t, cfg, shards)
		for i := range shards {
			_ = attempt(t, g, i, cfg.Run, 1) // most are lost after their first seed
			if err := attempt(t, g, i, cfg.Run, math.MaxInt); err != nil {
				t.Fatal(err)
			}
		}
		gathered, err := g.Finish(t.Context(), nil)
		if err != nil || found != 2 {
			t.Fatalf("got error %v and %d calls of Found, want 2", err, found)
		}
		if got, want := describe(gathered), describe(whole); got != want {
			t.Errorf("%d shards: got\n%swant\n%s", shards, got, want)
		}
	}
}

func TestOnePanicAtSeveralPeersIsOneGroup(t *testing.T) {
	t.Parallel()
	peers := []string{"alice", "bob"}
	cfg := config(t, func(_ context.Context, seed uint64) (*record.Run, error) {
		return nil, &sim.AbortError{Seed: seed, Why: "panic: no log at " + peers[seed%2]}
	})
	cfg.Suite.Peers = peers
	g := gather(t, cfg, 1)
	found, err := g.Finish(t.Context(), attempt(t, g, 0, cfg.Run, math.MaxInt))
	if err != nil || len(found.Groups) != 1 {
		t.Errorf("got error %v and findings %+v, want one group", err, found)
	}
}

func TestAbortDoesNotReplaceAFailure(t *testing.T) {
	t.Parallel()
	for result, want := range map[record.Result]record.FailureKind{record.CheckViolated: "lost-values", record.Inconclusive: "panic-no"} {
		cfg := config(t, func(context.Context, uint64) (*record.Run, error) {
			step := record.Step{Line: 5, Text: "workload", Status: record.Failed}
			step.Set(record.Verdict{Result: result, Kind: "lost-values"})
			return &record.Run{Steps: []record.Step{step}}, &sim.AbortError{Why: "panic: no"}
		})
		cfg.First, cfg.Last = 1, 1
		found, err := Run(t.Context(), cfg)
		if err != nil || len(found.Groups) != 1 || found.Groups[0].Kind != want {
			t.Errorf("after a step that is %s: got error %v and findings %+v, want the kind %s", result, err, found, want)
		}
	}
}

func TestAbortAfterAFailureKeepsItsStacks(t *testing.T) {
	t.Parallel()
	cfg := config(t, func(context.Context, uint64) (*record.Run, error) {
		step := record.Step{Line: 5, Text: "workload", Status: record.Failed}
		step.Set(record.Verdict{Result: record.CheckViolated, Details: []string{"proof"}})
		broke := &sim.AbortError{Why: "panic: no", Stacks: "noise\npanic: no\n\ngoroutine 1\nmain.stop()\n"}
		return &record.Run{Steps: []record.Step{step}}, broke
	})
	found, err := Run(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	want := []string{"later, the simulation aborted: panic: no", "proof", "abort   goroutine 1", "abort   main.stop()"}
	if got := found.Groups[0].Details; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// failsOnce returns a config whose seeds take a minute each. Only one of them fails.
func failsOnce(t *testing.T, failing uint64) Config {
	t.Helper()
	return config(t, func(_ context.Context, seed uint64) (*record.Run, error) {
		time.Sleep(time.Minute) //nolint:forbidigo // virtual time
		if seed == failing {
			return nil, &sim.AbortError{Seed: seed, Why: "panic: no"}
		}
		return passed(), nil
	})
}

func TestLostShardKeepsItsFailureAfterTheTime(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		cfg := failsOnce(t, 7)
		cfg.Last, cfg.For = math.MaxInt64, 10*time.Minute
		g := gather(t, cfg, 1)
		if err := attempt(t, g, 0, cfg.Run, 8); !errors.Is(err, io.EOF) {
			t.Fatalf("the lost attempt: got error %v, want EOF", err)
		}
		if err := attempt(t, g, 0, cfg.Run, math.MaxInt); err != nil {
			t.Fatal(err)
		}
		if found, err := g.Finish(t.Context(), nil); err != nil || found.Runs != 8 || found.Failed != 1 {
			t.Errorf("got error %v and findings %+v, want the 8 seeds of the lost attempt", err, found)
		}
	})
}

func TestGatheringThatEndsEarly(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		cfg := failsOnce(t, 3)
		g := gather(t, cfg, 2)
		_ = attempt(t, g, 0, cfg.Run, 2)
		_ = attempt(t, g, 0, cfg.Run, 1) // has not caught up
		if found, err := g.Finish(t.Context(), nil); found != nil || err == nil {
			t.Errorf("without a reason: got error %v and findings %+v, want only an error", err, found)
		}
		found, err := g.Finish(t.Context(), io.ErrClosedPipe)
		if !errors.Is(err, io.ErrClosedPipe) || found.Complete || found.Runs != 2 || found.Failed != 1 {
			t.Errorf("got error %v and findings %+v, want the reason, and 1 failure in 2 seeds", err, found)
		}
		cfg.UntilFailure = true
		g = gather(t, cfg, 2)
		found, err = g.Finish(t.Context(), attempt(t, g, 0, cfg.Run, math.MaxInt))
		if err != nil || found.Complete || found.Runs != 2 || found.Failed != 1 {
			t.Errorf("until a failure: got error %v and findings %+v, want 1 failure in 2 seeds", err, found)
		}
	})
}

func TestTaskRefusesOtherRuns(t *testing.T) {
	t.Parallel()
	g := gather(t, mixed(t), 2)
	_, err := doTask(t, g, 1, func(context.Context, *sim.Spec) (*record.Run, error) {
		return &record.Run{Over: true, Duration: 1}, nil
	})
	if !errors.Is(err, errRemoteRunDiffers) {
		t.Errorf("got error %v, want %v", err, errRemoteRunDiffers)
	}
}

func TestTaskRefusesToPassASeedThatBroke(t *testing.T) {
	t.Parallel()
	g := gather(t, config(t, func(_ context.Context, seed uint64) (*record.Run, error) {
		return nil, &sim.AbortError{Seed: seed, Why: "panic: no"}
	}), 1)
	_, err := doTask(t, g, 0, func(context.Context, *sim.Spec) (*record.Run, error) { return passed(), nil })
	if !errors.Is(err, errRemoteRunDiffers) {
		t.Errorf("a machine where it passes: got error %v, want %v", err, errRemoteRunDiffers)
	}
	if _, err := doTask(t, g, 0, g.e.cfg.Run); err != nil {
		t.Errorf("a machine where it also breaks: %v", err)
	}
}

func TestFailureOfALostShardIsNoPass(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		cfg := failsOnce(t, 3)
		g := gather(t, cfg, 1)
		_ = attempt(t, g, 0, cfg.Run, 4)
		if err := attempt(t, g, 0, failsOnce(t, 0).Run, math.MaxInt); err != nil {
			t.Fatal(err)
		}
		if _, err := g.Finish(t.Context(), nil); err == nil || !strings.HasPrefix(err.Error(), "seed 3 failed, but") {
			t.Errorf("got error %v, want one about seed 3", err)
		}
	})
}
