package fast

import (
	"context"
	"sync"
	"time"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/lib/sleep"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/sim/seeded"
)

// This file detects goroutine leaks: it compares the goroutines of each peer before the first fault
// with those after the last step. See sim.Baseline.

// leakWatch keeps the goroutine counts from before the first fault.
type leakWatch struct {
	mu     sync.Mutex
	before sim.Baseline // guarded by mu; nil until the first fault
}

// census lists the goroutines of each running peer that are in the user's code. Call it in
// seeded.Outside, so that it does not affect the deterministic run.
func (s *simulation) census() sim.Census {
	c := sim.Census{}
	for name, p := range s.machines {
		c[name] = nil
		last := p.lastProcess.Load()
		if last == nil || last.dead.Load() {
			continue
		}
		for _, g := range last.group.Goroutines() {
			if function, place, found := command.UsersCall(g.Calls); found && !g.InPool {
				c[name] = append(c[name], sim.Goroutine{Function: function, Place: place, Started: time.Duration(g.Started)})
			}
		}
	}
	return c
}

// countBeforeFaults is called at each fault. At the first one, it records the baseline. Leaks are
// detected only with the deterministic runtime, with few peers, and in runs that may end without a
// graceful shutdown (Spec.Abrupt).
func (s *simulation) countBeforeFaults() {
	if !seeded.Built || !s.spec.Abrupt || len(s.machines) > fewPeers {
		return
	}
	seeded.Outside(func() {
		s.leaks.mu.Lock()
		defer s.leaks.mu.Unlock()
		if s.leaks.before == nil {
			s.leaks.before = sim.NewBaseline(s.census())
		}
	})
}

// lookForPileUps is called after the last step. If a peer has many more goroutines than in the
// baseline (a "pile-up"), it lets the peers run longer to see whether these exit, and warns if they
// do not. The peers are cut off from the coordinator meanwhile, and are killed instead of shut
// down.
func (s *simulation) lookForPileUps(ctx context.Context, book *record.Book) {
	var before sim.Baseline
	found := false
	seeded.Outside(func() {
		s.leaks.mu.Lock()
		defer s.leaks.mu.Unlock()
		before = s.leaks.before
		found = before != nil && len(before.PileUps(s.census())) > 0
	})
	if !found {
		return
	}
	censusAfter := func(pause time.Duration) (c sim.Census) {
		if sleep.For(ctx, pause) == nil {
			seeded.Outside(func() { c = s.census() })
		}
		return c
	}
	s.crew.SkipGracefulShutdown(func() {
		sim.WarnOfPileUps(book, s.crew.Now(), func() []record.Warning {
			s.cutOff.Store(true)
			return before.LastingPileUps(censusAfter(0), censusAfter)
		})
	})
}
