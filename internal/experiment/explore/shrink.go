package explore

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"peerlab.example/peerlab/internal/chaos"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
)

// Shrinking turns a failure under random faults into a small suite that reproduces it. It writes
// the faults of a failed run into the suite as a fixed list, and then removes and weakens them for
// as long as the suite fails in the same way. A Group has the seeds that fail in the same way.

// Shrunk is the result of shrinking a failure.
type Shrunk struct {
	// Seed is the seed with which Faults show the failure. It may be outside the range of the
	// search.
	Seed uint64
	// Origin is the seed with which shrinking began, and From the number of its random faults.
	Origin uint64
	From   int
	// Nth counts the earlier results with the same Origin, so that each can have its own file.
	Nth int
	// Needs is the mildest class of faults that shows the failure, such as a graceful stop or a
	// power loss. It is not known for real runs, or before shrinking has finished.
	Needs chaos.Class
	// Faults are those that the failure needs. There are none if it also happens without faults.
	Faults []record.TimedFault
	// File is the suite with these faults in "faults" blocks. Repeats is set if a run of File has
	// failed in the same way.
	File    []byte
	Repeats bool
	// Unfinished is set if shrinking has ended early, or never began.
	Unfinished bool
	// Tried counts the further runs of File, and Confirmed those that failed in the same way. Both
	// are set only with real peers.
	Confirmed, Tried int

	// steps is the path of the shrinking: first the suite with all faults, and then each smaller
	// one that has failed. Only real runs need it, to back up if the last one fails too rarely.
	steps []candidate
}

// FaultCount returns "2 faults instead of 9", or only "2 faults" if shrinking has removed none.
func (s *Shrunk) FaultCount() string {
	count := phrase.Counted(len(s.Faults), "fault")
	if len(s.Faults) == s.From {
		return count
	}
	return fmt.Sprintf("%s instead of %d", count, s.From)
}

// candidate is a suite with some of the faults.
type candidate struct {
	suiteVariant
	faults []record.TimedFault
}

// A group keeps the faults of seedsKept seeds, which are all searched for failures that need other
// classes of faults. The first shrinking tries only seedsTried of them, until one reproduces the
// failure from a fixed list of faults.
const seedsTried, seedsKept = 3, 8

// failedRun is what shrinking needs to know about a run that failed.
type failedRun struct {
	Seed   uint64             `json:"seed"`
	Faults record.TypedFaults `json:"faults"`
	Failed time.Duration      `json:"failed_ns"`            // when the failed step ended, or 0 if that is unknown
	LookAt time.Duration      `json:"look_at_ns,omitempty"` // record.Run.FailureTime, which can be much earlier
}

// keep remembers a run if it is among those with the fewest faults.
func (g *Group) keep(run failedRun) {
	g.runs = append(g.runs, run)
	slices.SortFunc(g.runs, func(a, b failedRun) int {
		return cmp.Or(a.faultsBeforeFailure()-b.faultsBeforeFailure(), cmp.Compare(a.Seed, b.Seed))
	})
	g.runs = g.runs[:min(len(g.runs), seedsKept)]
}

// FailedAt returns the time at which to pause a replay of a seed to see its failure, or 0 if that
// is unknown.
func (g *Group) FailedAt(seed uint64) time.Duration {
	if i := slices.IndexFunc(g.runs, func(r failedRun) bool { return r.Seed == seed }); i >= 0 {
		return g.runs[i].LookAt
	}
	return 0
}

// faultsBeforeFailure returns the number of faults that began before the failure.
func (r failedRun) faultsBeforeFailure() (n int) {
	for _, f := range r.Faults {
		if f.At < r.Failed || r.Failed == 0 {
			n++
		}
	}
	return n
}

// shrinkAll shrinks the failures side by side, for a limited time.
func (e *explorer) shrinkAll(ctx context.Context, limit time.Duration) {
	ctx, stop := context.WithTimeout(ctx, limit)
	defer stop()
	groups := slices.DeleteFunc(slices.Concat(e.found.Groups, e.found.WithoutVerdict), func(g *Group) bool {
		return len(g.runs) == 0 || len(g.runs[0].Faults) == 0
	})
	if len(groups) > 0 && ctx.Err() == nil {
		e.cfg.Searched(&e.found) // hands out the findings before the slow shrinking
	}
	for _, phase := range []func(context.Context, *Group){e.shrink, e.splitByClass} {
		var work errgroup.Group
		work.SetLimit(max(1, e.cfg.Jobs))
		for _, g := range groups {
			work.Go(func() error {
				phase(ctx, g)
				return nil
			})
		}
		_ = work.Wait()
	}
}

// shrink replaces the random faults of a group's failure with as few plain lines as possible. It
// begins with the seed that has the fewest.
func (e *explorer) shrink(ctx context.Context, g *Group) {
	for _, run := range g.runs[:min(len(g.runs), seedsTried)] {
		s := e.newShrinker(g, run, nil)
		// Try the cheapest first: no faults, then those before the failure, and then all.
		if s.fails(ctx, nil) || s.failsEarly(ctx, run) || s.fails(ctx, run.Faults) {
			g.Shrunk = &s.Shrunk
			s.reduce(ctx)
			return
		}
		g.Shrunk = cmp.Or(g.Shrunk, &s.Shrunk)
	}
	g.Shrunk.Unfinished = g.Shrunk.Unfinished || ctx.Err() != nil
}

// newShrinker returns a shrinker for one run of a group. earlier has the results of shrinking this
// group for other classes of faults.
func (e *explorer) newShrinker(g *Group, run failedRun, earlier []*Group) *shrinker {
	s := &shrinker{explorer: e, group: g, passed: map[string]bool{}}
	s.Shrunk = Shrunk{Seed: run.Seed, Origin: run.Seed, From: len(run.Faults), Faults: run.Faults}
	for _, other := range earlier {
		if other.Shrunk.Origin == run.Seed {
			s.Nth++
		}
	}
	all := candidate{s.variant(run.Seed, run.Faults), run.Faults}
	s.File, s.steps = all.src, []candidate{all}
	return s
}

// reduce shrinks s.Faults, which must have reproduced the failure.
func (s *shrinker) reduce(ctx context.Context) {
	dropFaults(ctx, s.Faults, s.fails) // s.fails stores each smaller list that still fails
	if s.cfg.Real {                    // shorter or milder faults would only make the failure rarer
		dropPeers(ctx, s.Faults, s.fails)
	} else {
		s.tryOtherSeeds(ctx)
		weakenFaults(ctx, s.Faults, s.fails)
		s.classify(ctx)
	}
	s.Unfinished = s.Unfinished || ctx.Err() != nil
}

// shrinker shrinks the faults of one seed. Its Shrunk always describes the latest run that
// reproduced the failure.
type shrinker struct {
	*explorer
	Shrunk
	group *Group
	limit time.Duration // if not 0, shortens the "faults" blocks to this length
	// passed has the texts that did not show the failure, so that none runs twice.
	passed map[string]bool
	// omitPowerCutHeader leaves out the suite's header line that makes kills cut the power.
	omitPowerCutHeader bool
}

func (s *shrinker) variant(seed uint64, faults []record.TimedFault) suiteVariant {
	head := slices.Concat(s.cfg.Head(seed, s.Nth), s.engineHeader(), s.powerCutHeader(faults))
	return s.text.withScriptedFaults(head, faults, s.limit)
}

// failsEarly tries the faults up to the time of the failure. If that is enough, all later runs are
// short.
func (s *shrinker) failsEarly(ctx context.Context, run failedRun) bool {
	s.limit = run.Failed.Truncate(time.Second) + time.Second
	var early []record.TimedFault
	for _, f := range run.Faults {
		if f.At < run.Failed {
			const unit = 100 * time.Millisecond
			untilLimit := (s.limit - f.At).Truncate(unit) + unit // rounded up
			f.For = min(f.For, untilLimit)
			early = append(early, f)
		}
	}
	if len(early) > 0 && s.fails(ctx, early) {
		return true
	}
	s.limit = 0
	return false
}

// tryOtherSeeds keeps only the last few faults, and looks for another seed that fails with them.
// The earlier faults often just shift the timing, and another seed may have that timing without
// them.
func (s *shrinker) tryOtherSeeds(ctx context.Context) {
	const tries, mostKept = 24, 4
	for try := 1; try <= tries && len(s.Faults) > 2; try++ {
		kept := 1 + try%min(mostKept, len(s.Faults)-1)
		// An early beginning makes the run short, and a different one meets other phases of the
		// program's timers.
		begin := time.Second + time.Duration(try)*130*time.Millisecond
		last, movedBy := moveEarlier(s.Faults[len(s.Faults)-kept:], begin)
		restore := s.save()
		s.Seed = s.otherSeed(s.Origin, uint64(try-1))
		if s.limit > 0 {
			s.limit = (s.limit - movedBy).Truncate(time.Second) + 2*time.Second
		}
		// A seed that also fails without faults shows nothing about them.
		if s.fails(ctx, last) && !s.fails(ctx, nil) && ctx.Err() == nil {
			dropFaults(ctx, s.Faults, s.fails)
		} else {
			restore()
		}
	}
}

// save returns a function that goes back to the present result.
func (s *shrinker) save() (restore func()) {
	shrunk, limit, group := s.Shrunk, s.limit, *s.group
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.Shrunk, s.limit = shrunk, limit
		s.group.takeSample(&group)
	}
}

// moveEarlier returns a copy of some faults in which the first begins no later than begin.
func moveEarlier(faults []record.TimedFault, begin time.Duration) (moved []record.TimedFault, by time.Duration) {
	first := slices.MinFunc(faults, func(a, b record.TimedFault) int { return cmp.Compare(a.At, b.At) })
	by = max(0, first.At-begin)
	for _, f := range faults {
		f.At -= by
		moved = append(moved, f)
	}
	return moved, by
}

// fails reports whether the suite still fails in the same way with some faults. If so, it keeps
// them in s.Faults and s.File, and their run as the group's Sample, which reports show. This side
// effect is how shrinking makes progress.
func (s *shrinker) fails(ctx context.Context, faults []record.TimedFault) bool {
	const retries = 2
	return s.failsWithinLimits(ctx, faults, retries)
}

// failsWithinLimits implements fails. A run does not count if a limit of the suite has rejected one
// of its faults. That is common with the limit "keeping RULE", which depends on states that differ
// slightly from run to run. It then retries without the rejected faults, at most retries times.
func (s *shrinker) failsWithinLimits(ctx context.Context, faults []record.TimedFault, retries int) bool {
	v := s.variant(s.Seed, faults)
	if ctx.Err() != nil || s.passed[string(v.src)] {
		return false
	}
	run, failure := s.attempt(ctx, v)
	s.mu.Lock()
	s.shrinkRuns++
	s.cfg.Status(fmt.Sprintf("shrinking, run %d: tried %s of seed %d",
		s.shrinkRuns, phrase.Counted(len(faults), "fault"), s.Origin))
	s.mu.Unlock()
	same := ctx.Err() == nil && failure != nil && failure.key == s.group.key
	if beyondLimits(run) {
		// A retry is worthwhile if the failure recurred, or if the run skipped steps that might
		// show it.
		promising := same || run.Count().Skipped > 0
		return promising && retries > 0 && s.failsWithinLimits(ctx, s.text.randomFaults(run, v), retries-1)
	}
	if !same {
		s.passed[string(v.src)] = true
		return false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.group.takeSample(failure)
	if s.cfg.Real && !bytes.Equal(v.src, s.File) {
		s.steps = append(s.steps, candidate{v, faults})
	}
	s.Faults, s.File, s.Repeats = faults, v.src, true
	return true
}

// beyondLimits reports whether a block "faults" has left out a fault that would have broken a
// limit.
func beyondLimits(r *record.Run) bool {
	return r != nil && slices.ContainsFunc(r.Steps, func(s record.Step) bool {
		return s.Kind == record.FaultsStep && s.Result == record.Undecided
	})
}
