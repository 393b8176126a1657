package explore

import (
	"context"
	"fmt"
	"slices"
	"time"

	"peerlab.example/peerlab/internal/testcoord/record"
)

// Shrunk is the result of shrinking a failure.
type Shrunk struct {
	// Seed is the seed of the run that was shrunk, and From the number of its random faults.
	Seed uint64
	From int
	// Faults are those that the failure needs. There are none if it also happens without faults.
	Faults []record.TimedFault
	// File is the suite with these faults as plain lines. Repeats is set if a run of it has failed
	// in the same way.
	File    []byte
	Repeats bool
}

// seedsTried is how many seeds of a group may be tried until plain lines repeat the failure.
const seedsTried = 3

// shrink replaces the random faults of a group's failure with as few plain lines as possible.
func (e *explorer) shrink(ctx context.Context, g *Group) {
	for _, seed := range g.Seeds[:min(len(g.Seeds), seedsTried)] {
		faults := g.faults[seed]
		if len(faults) == 0 {
			return
		}
		s := &Shrunk{Seed: seed, From: len(faults), Faults: faults, File: e.text.plain(e.cfg.Head(seed), faults).src}
		if g.Shrunk == nil {
			g.Shrunk = s
		}
		fails := e.failsAlike(g, s)
		if fails(ctx, nil) || fails(ctx, faults) {
			g.Shrunk = s
			simplify(ctx, remove(ctx, s.Faults, fails), fails)
			return
		}
	}
}

// test reports whether the suite still fails with some faults.
type test func(context.Context, []record.TimedFault) bool

// failsAlike returns the test for a group. It keeps the latest failure in g and s.
func (e *explorer) failsAlike(g *Group, s *Shrunk) test {
	runs := 0
	return func(ctx context.Context, faults []record.TimedFault) bool {
		if ctx.Err() != nil {
			return false
		}
		v := e.text.plain(e.cfg.Head(s.Seed), faults)
		_, f, _ := e.run(ctx, s.Seed, v)
		e.mu.Lock()
		defer e.mu.Unlock()
		runs++
		e.cfg.Status(fmt.Sprintf("seed %d: removing faults, run %d, %d left", s.Seed, runs, len(s.Faults)))
		if ctx.Err() != nil || f == nil || f.key != g.key {
			return false
		}
		g.Why, g.Details = f.Why, f.Details
		s.Faults, s.File, s.Repeats = faults, v.src, true
		return true
	}
}

// remove removes faults while the suite still fails, large parts first. Unless ctx ends, no single fault
// of the result can be removed.
func remove(ctx context.Context, faults []record.TimedFault, fails test) []record.TimedFault {
	for size := (len(faults) + 1) / 2; size > 0; {
		before := len(faults)
		for to := len(faults); to > 0 && len(faults) > 1; to -= size { // late faults are rarely the cause
			if fewer := slices.Delete(slices.Clone(faults), max(0, to-size), to); len(fewer) > 0 && fails(ctx, fewer) {
				faults = fewer
			}
		}
		if size > 1 || len(faults) == before {
			size = min(size/2, (len(faults)+1)/2)
		}
	}
	return faults
}

// mostSimplified is the largest number of faults that are worth the runs of simplify.
const mostSimplified = 8

// simplify shortens faults and rounds their times, while the suite still fails.
func simplify(ctx context.Context, faults []record.TimedFault, fails test) []record.TimedFault {
	try := func(i int, at, length time.Duration) bool {
		other := slices.Clone(faults)
		if other[i].At, other[i].For = at, length; other[i] != faults[i] && !fails(ctx, other) {
			return false
		}
		faults = other
		return true
	}
	for i := 0; i < len(faults) && len(faults) <= mostSimplified; i++ {
		for half := faults[i].For / 2; half >= 10*time.Millisecond; half = faults[i].For / 2 {
			if !try(i, faults[i].At, half.Truncate(10*time.Millisecond)) {
				break
			}
		}
		for _, unit := range []time.Duration{100 * time.Millisecond, time.Millisecond} {
			if try(i, faults[i].At.Round(unit), faults[i].For) {
				break
			}
		}
	}
	return faults
}
