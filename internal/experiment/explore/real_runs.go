package explore

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
)

// Shrinking reduces the faults of a failure by trying candidates: variants of the suite with fewer
// faults. Runs with real peers are not deterministic. So shrinking tries each candidate several
// times, and reruns the final result to measure how often it fails. Real runs mostly wait, so
// these runs are concurrent.

const (
	realTries     = 3 // runs of each candidate, of which one must fail
	confirmations = 5 // runs that measure how often the result fails
)

// gracefulEnd is the argument abrupt of explorer.run with which the peers shut down gracefully.
const gracefulEnd = false

// attempt runs a candidate: once in a simulation, and realTries times with real peers. It returns a
// run that reproduces the failure being shrunk if there is one, and otherwise any run.
func (s *shrinker) attempt(ctx context.Context, v suiteVariant) (run *record.Run, failure *Group) {
	if !s.cfg.Real {
		spec := s.specOf(s.Seed, v, gracefulEnd)
		spec.StartRecurs = spec.SharesStarts
		run, failure, _ = s.runSpec(ctx, spec, v) // a run that cannot start reproduces nothing
		return run, failure
	}
	trying, stop := context.WithCancel(ctx)
	defer stop()
	s.runConcurrently(trying, realTries, s.Seed, v, func(r *record.Run, f *Group) {
		run, failure = r, f
		if s.group.reproducedBy(r, f) {
			stop() // ends these calls, so no later run replaces this one
		}
	})
	if run == nil { // no try could start, so the candidate may still fail
		s.Unfinished = true
	}
	return run, failure
}

// reproducedBy reports whether a run has failed in the same way as the group. The run does not
// count if a limit, such as "at most 1 down", has rejected one of its faults.
func (g *Group) reproducedBy(run *record.Run, failure *Group) bool {
	return failure != nil && failure.key == g.key && !beyondLimits(run)
}

// runConcurrently runs a variant several times. It calls ended for one run at a time, until ctx
// ends. It leaves out the runs that could not start.
func (e *explorer) runConcurrently(ctx context.Context, times int, seed uint64, v suiteVariant, ended func(*record.Run, *Group)) {
	var all sync.WaitGroup
	for range times {
		all.Go(func() {
			run, failure, _ := e.run(ctx, seed, v, gracefulEnd)
			e.mu.Lock()
			defer e.mu.Unlock()
			if run != nil && ctx.Err() == nil {
				ended(run, failure)
			}
		})
	}
	all.Wait()
}

// confirmAll reruns each shrunk suite, and counts how often it fails. The run in which shrinking
// first saw it fail does not count.
func (e *explorer) confirmAll(ctx context.Context) {
	var all sync.WaitGroup
	for _, g := range slices.Concat(e.found.Groups, e.found.WithoutVerdict) {
		s := g.Shrunk
		if s == nil || !s.Repeats || len(s.Faults) == 0 { // shrinking has not reproduced it with faults
			continue
		}
		all.Go(func() {
			best := e.lastReliable(ctx, g)
			s.Faults, s.File, s.Confirmed, s.Tried = best.faults, best.src, best.failed, best.tried
			if best.sample != nil {
				e.mu.Lock()
				defer e.mu.Unlock()
				g.takeSample(best.sample)
			}
		})
	}
	all.Wait()
}

// lastReliable returns the last candidate of the shrinking. If that passes more than once, it
// returns the latest earlier candidate that fails clearly more often. A failure that was rare from
// the start has no such candidate.
func (e *explorer) lastReliable(ctx context.Context, g *Group) confirmation {
	candidates := g.Shrunk.steps // from the most faults to the fewest
	last := e.confirm(ctx, g, candidates[len(candidates)-1])
	if last.failed >= confirmations-1 {
		return last
	}
	for _, c := range slices.Backward(candidates[:len(candidates)-1]) {
		if earlier := e.confirm(ctx, g, c); earlier.clearlyAbove(last) {
			return earlier
		}
	}
	return last
}

// confirmation says how often a candidate has failed in further runs.
type confirmation struct {
	candidate
	failed, tried int
	sample        *Group // one of these failures, or nil
}

// clearlyAbove reports whether c fails in all runs, or in at least three more than other. A smaller
// difference could be chance.
func (c confirmation) clearlyAbove(other confirmation) bool {
	return c.failed == confirmations || c.failed-other.failed > confirmations/2
}

func (e *explorer) confirm(ctx context.Context, g *Group, of candidate) confirmation {
	c := confirmation{candidate: of}
	e.runConcurrently(ctx, confirmations, g.Shrunk.Seed, c.suiteVariant, func(run *record.Run, failure *Group) {
		if c.tried++; g.reproducedBy(run, failure) {
			c.failed, c.sample = c.failed+1, failure
		}
		searchSeed, faults := g.Shrunk.Origin, phrase.Counted(len(c.faults), "fault")
		e.cfg.Status(fmt.Sprintf("seed %d: the suite with %s failed in %d of %d runs", searchSeed, faults, c.failed, c.tried))
	})
	return c
}
