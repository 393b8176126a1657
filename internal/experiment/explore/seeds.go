package explore

import (
	"slices"
	"time"
)

// nextSeed returns the next seed for a job, whose previous seed is 0 at first. ok is false after
// the last seed, or when the time is over.
//
// Seeds with the same start are cheapest in one job: with two jobs, that saves a quarter for PySyncObj.
// So other jobs skip and reserve them, and take them only when nothing else is left. Reserved seeds
// run even if the time is over, because the findings claim a range of seeds without gaps.
func (e *explorer) nextSeed(previous uint64) (seed uint64, ok bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for e.cfg.Journal.has(e.seed(e.begun)) {
		e.begun++
	}
	if e.hasEnough() {
		return 0, false
	}
	isOwn := func(seed uint64) bool { return e.sameStart(seed, previous) }
	own := slices.IndexFunc(e.reserved, isOwn)
	for own < 0 && e.begun < e.seeds() && !e.isLate() {
		seed = e.seed(e.begun)
		e.begun++
		switch {
		case e.cfg.Journal.has(seed):
		case e.sameStart(seed, e.taken) && !isOwn(seed):
			e.reserved = append(e.reserved, seed)
		default:
			e.taken = seed
			return seed, true
		}
	}
	if len(e.reserved) == 0 {
		return 0, false
	}
	i := max(own, 0)
	seed = e.reserved[i]
	e.reserved = slices.Delete(e.reserved, i, i+1)
	return seed, true
}

// isLate reports whether the time for further seeds is over. The lock is held.
func (e *explorer) isLate() bool {
	if j := e.cfg.Journal; j != nil && e.lastSeedBegun() < j.highest { // an interrupt has left gaps
		return false
	}
	ranMinimum := e.begun > 0 && e.lastSeedBegun() >= e.cfg.AtLeast
	return e.cfg.For > 0 && ranMinimum && time.Since(e.began) >= e.cfg.For
}

func (e *explorer) sameStart(a, b uint64) bool {
	return e.cfg.Spec.StartSeed(a) == e.cfg.Spec.StartSeed(b)
}

// Starts returns how many different starts the seeds of a search had. If some seeds in its range did
// not run, the number is not exact, but an upper bound.
func (c *Config) Starts(found *Findings) (starts int, exact bool) {
	seeds := c.Shard.Count(found.First, found.Last)
	var previous uint64
	for n := uint64(0); n < seeds && starts < found.Runs; n++ {
		if start := c.Spec.StartSeed(c.Shard.seed(found.First, n)); start != previous {
			starts, previous = starts+1, start
		}
	}
	return starts, seeds == uint64(found.Runs) //nolint:gosec // not negative
}

// startRecurs reports whether the search has a later seed with the same start.
func (e *explorer) startRecurs(seed uint64) bool {
	next := e.cfg.Shard.seed(seed, 1)
	return next <= e.cfg.Last && e.sameStart(seed, next)
}

// otherSeed returns the nth seed, counted from 0, that shrinking tries in place of origin. These
// seeds fill whole groups, so that they need few starts.
func (e *explorer) otherSeed(origin, n uint64) uint64 {
	const apart = 1_000_000 // so that these are not the seeds of other failures
	size := e.cfg.Spec.SeedsPerStart()
	return e.cfg.Spec.StartSeed(origin*size+(1+n/size)*apart) + n%size
}

// hasEnough reports whether a search for one failure has found it. The lock is held.
func (e *explorer) hasEnough() bool { return e.found.Failed > 0 && e.cfg.UntilFailure }

// seed returns the nth seed of the search, counted from 0.
func (e *explorer) seed(n uint64) uint64 { return e.cfg.Shard.seed(e.cfg.First, n) }

// lastSeedBegun returns the last seed that has begun, or else the first.
func (e *explorer) lastSeedBegun() uint64 { return e.seed(max(e.begun, 1) - 1) }

// seeds returns the number of seeds in the search.
func (e *explorer) seeds() uint64 { return e.cfg.Shard.Count(e.cfg.First, e.cfg.Last) }
