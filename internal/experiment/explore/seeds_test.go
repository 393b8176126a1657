package explore

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/sim"
)

// TestOrderOfSeedsThatShareStarts lists the seeds that begin in each second. A plus marks those
// that ask for a copy of their start.
func TestOrderOfSeedsThatShareStarts(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		Config
		want string
	}{
		"a job stays in its group": {Config{First: 1, Last: 8, Jobs: 2}, "map[0s:[1+ 5+] 1s:[2+ 6+] 2s:[3+ 7+] 3s:[4 8]]"},
		"no job is idle":           {Config{First: 2, Last: 5, Jobs: 4}, "map[0s:[2+ 3+ 4 5]]"},
		"one seed needs no copy":   {Config{First: 2, Last: 2, Jobs: 2}, "map[0s:[2]]"},
		"a shard keeps its seeds":  {Config{First: 1, Last: 8, Jobs: 2, Shard: Shard{1, 2}}, "map[0s:[1+ 5+] 1s:[3 7]]"},
		"a timeout leaves no gap":  {Config{First: 1, Last: 9, Jobs: 2, For: time.Second}, "map[0s:[1+ 5+] 1s:[2+ 3+] 2s:[4]]"},
	} {
		synctest.Test(t, func(t *testing.T) {
			var mu sync.Mutex
			cfg, start, begun := config(t, nil), time.Now(), map[time.Duration][]string{}
			cfg.First, cfg.Last, cfg.Jobs, cfg.Shard, cfg.For = c.First, c.Last, c.Jobs, c.Shard, c.For
			cfg.Spec.SharesStarts = true
			cfg.Run = func(_ context.Context, spec *sim.Spec) (*record.Run, error) {
				text, now := fmt.Sprint(spec.Seed), time.Since(start)
				if spec.StartRecurs {
					text += "+"
				}
				mu.Lock()
				begun[now] = append(begun[now], text)
				slices.Sort(begun[now])
				mu.Unlock()
				time.Sleep(time.Second) //nolint:forbidigo // virtual time
				return passed(), nil
			}
			_, err := Run(t.Context(), cfg)
			if got := fmt.Sprint(begun); err != nil || got != c.want {
				t.Errorf("%s: got %s and the error %v, want %s", name, got, err, c.want)
			}
		})
	}
}

func TestResumedSearchFillsItsGapsFirst(t *testing.T) {
	t.Parallel()
	for budget, want := range map[time.Duration][]uint64{0: {2, 3, 4, 6, 7, 8, 10}, time.Second: {2, 3, 4, 6, 7, 8}} {
		e := &explorer{began: time.Now().Add(-budget), cfg: Config{
			Spec: sim.Spec{SharesStarts: true}, First: 1, Last: 10, For: budget,
			Journal: &Journal{done: map[uint64]bool{1: true, 5: true, 9: true}, highest: 9},
		}}
		var got []uint64
		for seed, ok := e.nextSeed(0); ok; seed, ok = e.nextSeed(seed) {
			got = append(got, seed)
		}
		if !slices.Equal(got, want) {
			t.Errorf("with a budget of %s: got the seeds %v, want %v", budget, got, want)
		}
	}
}

// TestOtherSeedsNeedFewStarts also checks that two failures get different seeds, which name their files.
func TestOtherSeedsNeedFewStarts(t *testing.T) {
	t.Parallel()
	e := &explorer{cfg: Config{Spec: sim.Spec{SharesStarts: true}}}
	seeds, starts := map[uint64]bool{}, map[uint64]bool{}
	for _, origin := range []uint64{2, 3} {
		for n := range uint64(8) {
			seed := e.otherSeed(origin, n)
			seeds[seed], starts[e.cfg.Spec.StartSeed(seed)] = true, true
		}
	}
	if len(seeds) != 16 || len(starts) != 4 {
		t.Errorf("got %d seeds with %d starts, want 16 with 4", len(seeds), len(starts))
	}
}
