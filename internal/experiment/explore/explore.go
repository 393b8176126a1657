// Package explore searches for seeds with which a suite fails. It runs many simulations, groups the
// failures by the line that failed first and by their kind, and collects durations from the runs
// that passed.
//
// If a run with "lab chaos" fails, the package shrinks it: it replaces that line with the few
// faults that the failure needs. Each such rewritten text of the suite is a variant. The idea comes
// from QuickCheck (Claessen and Hughes, ICFP 2000). Faults are removed as in delta debugging
// (Zeller).
package explore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// Config describes an exploration.
type Config struct {
	// Spec is the simulation, without a seed, and Suite its parsed suite.
	Spec  sim.Spec
	Suite *suite.Suite
	// First and Last are the first and the last seed.
	First, Last uint64
	// Shard selects one shard of these seeds. Run then leaves the shrinking, and the checks over
	// all runs, to Merge.
	Shard Shard
	// For is the time after which no higher seed begins, or 0. Seeds that have begun always run to
	// their end, because stopping a slow run could hide a hang.
	For time.Duration
	// AtLeast is the seed up to which the search goes on, even if that time is over.
	AtLeast uint64
	// Shrink is the timeout for shrinking all failures. If it is 0, they are not shrunk.
	Shrink time.Duration
	// Jobs is the number of runs at the same time.
	Jobs int
	// Real is set if Run starts real peers, and takes only the seed and the sources from its spec.
	// Such runs are not deterministic, so shrinking tries each variant several times.
	Real bool
	// Study is set for a study, which runs a suite with many combinations of params. The seeds then
	// only number its runs, and the field Run knows their specs. The findings have Summaries, and
	// no failure is shrunk or repeated.
	Study bool
	// Ran, which may be nil, receives each run of a study on this machine. Its calls may overlap.
	Ran func(Summary, *record.Run)
	// Journal, which may be nil, gets each run as it ends. The runs that it already has are not
	// made again.
	Journal *Journal
	// UntilFailure ends the search at the first failure.
	UntilFailure bool
	// Chaos is a line "lab chaos … between steps" that is added to the suite, or "".
	Chaos     string
	FallsBack bool // whether Spec runs as WebAssembly despite --fast
	// Head returns the first lines of a shrunk suite, such as a comment and the seed. nth counts
	// the earlier shrunk suites that began with the same failing seed.
	Head func(seed uint64, nth int) []string
	Run  Runner
	// Reread may be nil. It is given a failed step of each shrunk failure, and returns further
	// readings of the peers' states during the faults, for the report.
	Reread func(context.Context, sim.Spec, *record.Run, *record.Step) []record.Reading
	// Status receives the progress after each run, Found each new group of failures, and Searched
	// the findings before they are shrunk. They are called one at a time, and Searched only if
	// there is work left.
	Status   func(text string)
	Found    func(*Group)
	Searched func(*Findings)
}

// Runner runs a simulation. If the simulation aborts, it returns a sim.AbortError, and the run
// counts as failed. If it returns another error and no failure, the exploration ends.
type Runner func(context.Context, *sim.Spec) (*record.Run, error)

// explorer is the state of a search.
type explorer struct {
	cfg   Config
	text  *suiteText
	began time.Time
	jobs  chan struct{} // has an element for each run that is under way

	mu        sync.Mutex
	begun     uint64          // guarded by mu; the number of seeds that have begun, or are reserved
	taken     uint64          // guarded by mu; the highest seed that a job got without a reservation
	reserved  []uint64        // guarded by mu; see nextSeed
	found     Findings        // guarded by mu
	durations []*pooledValues // guarded by mu; from the runs that passed
	// realFiles is guarded by mu. It has the first checksum of each file in record.Run.RealFiles.
	realFiles map[string]string
	// shrinkRuns is guarded by mu. It counts the candidates that all shrinkers have tried.
	shrinkRuns int
}

// errFound ends a search that needs only one failure.
var errFound = errors.New("a run failed")

// Run explores. When ctx ends, it returns the findings so far, and the cause as an error. Any other
// error means that a run could not start.
func Run(ctx context.Context, cfg Config) (*Findings, error) {
	e := newShardMerger(cfg, Origin{}) // an explorer that can also merge the runs of a journal
	if j := cfg.Journal; j != nil {
		e.cfg.First = j.first
		e.add(j.earlier)
	}
	resumed := e.found.Runs > 0
	err := e.search(ctx)
	switch {
	case cfg.Shard.Of > 0:
		e.sort()
		e.found.shard = e.shard()
		// These two can fail a search only over all of its seeds, so Merge evaluates them.
		e.found.Sometimes, e.found.failedInconclusive = nil, 0
	case resumed:
		e.finishMerged(ctx, err == nil)
	default:
		e.finish(ctx, err == nil) // after an error, further runs would not start either
	}
	return &e.found, errors.Join(err, context.Cause(ctx))
}

func newExplorer(cfg Config) *explorer {
	return &explorer{
		cfg: cfg, text: newText(cfg.Suite, cfg.Spec.Sources[0], cfg.Chaos),
		began: time.Now(), jobs: make(chan struct{}, max(1, cfg.Jobs)), found: Findings{Totals: NoTotals()},
	}
}

// finish completes the findings after the search.
func (e *explorer) finish(ctx context.Context, shrink bool) {
	e.sort()
	if e.cfg.Study {
		return
	}
	e.checkNamedKinds() // reports kinds of faults that the suite names, but no run injected
	limit := e.cfg.Shrink
	if !shrink {
		limit = 0
	}
	e.shrinkAll(ctx, limit)
	if e.cfg.Real {
		e.confirmAll(ctx) // counts how often each shrunk suite fails
		return
	}
	e.repeatAll(ctx) // reruns failures with a separate process for each program
	if e.cfg.Reread != nil && limit > 0 {
		e.rereadAll(ctx) // see Config.Reread
	}
}

// search runs the seeds. An error means that a run could not start.
func (e *explorer) search(ctx context.Context) error {
	runs, searching := errgroup.WithContext(ctx)
	for range max(1, e.cfg.Jobs) {
		runs.Go(func() (err error) {
			var previous uint64
			for err == nil && searching.Err() == nil {
				seed, ok := e.nextSeed(previous)
				if !ok {
					break
				}
				previous, err = seed, e.runSeed(searching, seed)
			}
			return err
		})
	}
	err := runs.Wait()
	ran := uint64(e.found.Runs) //nolint:gosec // not negative
	endedEarly := err != nil || ctx.Err() != nil || e.hasEnough()
	e.found.Complete = ran == e.seeds() || !endedEarly // using up the time budget is not early
	if !e.found.Complete {
		e.found.Sometimes = nil
	}
	e.found.First, e.found.Last = e.seed(0), e.lastSeedBegun()
	if errors.Is(err, errFound) {
		return nil
	}
	return err
}

// sort puts the findings in order, and computes the percentiles of the durations.
func (e *explorer) sort() {
	for _, g := range slices.Concat(e.found.Groups, e.found.WithoutVerdict) {
		slices.Sort(g.Seeds)
	}
	slices.SortFunc(e.found.Groups, func(a, b *Group) int {
		return cmp.Or(len(b.Seeds)-len(a.Seeds), cmp.Compare(a.Seeds[0], b.Seeds[0]))
	})
	slices.SortFunc(e.found.Summaries, func(a, b Summary) int { return cmp.Compare(a.Seed, b.Seed) })
	for _, p := range e.durations {
		if d, ok := p.duration(); ok {
			e.found.Durations = append(e.found.Durations, d)
		}
	}
}

// progress describes the search so far. The lock is held.
func (e *explorer) progress() string {
	if e.cfg.Study { // as for a single run, a check without a verdict is a failure
		failed := e.found.Failed + e.found.Undecided + e.found.failedInconclusive
		return fmt.Sprintf("%d of %d runs finished, %d failed", e.found.Runs, e.seeds(), failed)
	}
	if e.cfg.For > 0 {
		left := max(0, e.cfg.For-time.Since(e.began)).Round(time.Second)
		return fmt.Sprintf("%s, %d failed, %s left", phrase.Counted(e.found.Runs, "seed"), e.found.Failed, left)
	}
	return fmt.Sprintf("%d of %d seeds, %d failed", e.found.Runs, e.seeds(), e.found.Failed)
}

// searchedVariant returns the text that the search runs.
func (e *explorer) searchedVariant() suiteVariant {
	if e.cfg.Chaos != "" {
		return e.text.withChaosLines()
	}
	return suiteVariant{src: e.cfg.Spec.Sources[0]}
}

// runSeed runs one seed. An error ends the search.
func (e *explorer) runSeed(ctx context.Context, seed uint64) error {
	v := e.searchedVariant()
	// Most runs end by killing their peers, which is quicker than shutting them down. The position
	// of the seed in the search decides which.
	nth := seed - e.cfg.First
	if e.cfg.For > 0 { // shards with a time budget may each draw a random first seed, so count only this one's runs
		nth /= max(e.cfg.Shard.Of, 1)
	}
	spec := e.specOf(seed, v, sim.Abruptly(nth))
	spec.StartRecurs = e.startRecurs(seed)
	run, failure, err := e.runSpec(ctx, spec, v)
	if ctx.Err() != nil && (failure == nil || run != nil && run.Interrupted) { // it was cut short
		return nil
	}
	if err == nil {
		err = e.cfg.Journal.begin()
	}
	if err != nil {
		return err
	}
	o := seedResult{seed: seed, run: run, failure: failure, totals: totalsOf(run, seed, e.cfg.Suite.File)}
	if e.cfg.Study {
		o.summaries = []Summary{summaryOf(seed, run, failure, o.totals.Warnings)}
		if o.summaries[0].Mild != "" { // its churn took no peer down, which is a valid baseline
			o.failure = nil
		}
		if e.cfg.Ran != nil {
			e.cfg.Ran(o.summaries[0], run)
		}
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	err = e.save(o)
	e.count(o)
	e.cfg.Status(e.progress())
	if err == nil && e.hasEnough() {
		return errFound
	}
	return err
}

// seedResult is a seed that has run.
type seedResult struct {
	seed      uint64
	run       *record.Run // may be nil if the simulation aborted
	failure   *Group      // a group of this run alone; nil if the run has passed
	totals    Totals
	summaries []Summary // one for a study
}

// count adds a run to the findings. The lock is held.
func (e *explorer) count(o seedResult) {
	seed, run, failure := o.seed, o.run, o.failure
	if failure != nil {
		failure = new(*failure) // it may become a group of the findings
	}
	e.found.Runs++
	e.found.Summaries = append(e.found.Summaries, o.summaries...)
	e.found.Totals.add(o.totals)
	switch {
	case failure == nil:
		e.measure(run)
	case failure.Result == record.Inconclusive:
		if run.OK() { // an inconclusive invariant need not fail its run
			e.measure(run)
		} else {
			e.found.failedInconclusive++
		}
		e.found.Inconclusive++
		addToGroup(&e.found.WithoutVerdict, seed, failure)
	case failure.Result == record.Undecided:
		e.found.Undecided++
		e.addFailure(&e.found.WithoutVerdict, seed, failure, run)
	default:
		e.found.Failed++
		e.addFailure(&e.found.Groups, seed, failure, run)
	}
	if run != nil {
		e.found.count(run)
		e.countInjected(run)
		e.found.Virtual += run.Duration
		e.addRealFiles(run.RealFiles)
	}
}

func (e *explorer) addRealFiles(sums map[string]string) {
	if e.realFiles == nil {
		e.realFiles = map[string]string{}
	}
	for file, sum := range sums {
		e.realFiles[file] = cmp.Or(e.realFiles[file], sum)
	}
}

// run simulates a variant of the suite. If a step or check did not pass, failure is a new group for
// it. An error means that the run could not start.
func (e *explorer) run(ctx context.Context, seed uint64, v suiteVariant, abrupt bool) (run *record.Run, failure *Group, err error) {
	return e.runSpec(ctx, e.specOf(seed, v, abrupt), v)
}

func (e *explorer) specOf(seed uint64, v suiteVariant, abrupt bool) sim.Spec {
	spec := e.cfg.Spec
	spec.Abrupt, spec.ProcessKills = abrupt, v.processKills
	spec.Seed, spec.Sources = seed, slices.Concat([][]byte{v.src}, spec.Sources[1:]) // included files stay the same
	return spec
}

// runSpec is like run, with the complete spec of the variant.
func (e *explorer) runSpec(ctx context.Context, spec sim.Spec, v suiteVariant) (run *record.Run, failure *Group, err error) {
	e.jobs <- struct{}{}
	defer func() { <-e.jobs }()
	if ctx.Err() != nil {
		return nil, nil, context.Cause(ctx)
	}
	run, err = e.cfg.Run(ctx, &spec)
	if run != nil {
		v.restoreLines(run)
	}
	if abort, ok := errors.AsType[*sim.AbortError](err); ok {
		return run, e.aborted(run, abort), nil
	}
	if run == nil || !run.Over {
		return nil, nil, err
	}
	failure = firstFailure(run, e.cfg.Suite.File)
	if failure != nil && (err == nil || failure.Result != record.Inconclusive) { // a search can pass with Inconclusive runs
		spec.StartRecurs = false // a failure is repeated alone
		failure.spec, failure.variant = &spec, v
		return run, failure, nil
	}
	return run, nil, err // a run that has ended with an error has not passed
}

// restoreLines gives the steps and invariants of a run the numbers of their lines in the original
// suite.
func (v suiteVariant) restoreLines(run *record.Run) {
	for i := range run.Steps {
		if s := &run.Steps[i]; s.File == "" {
			s.Line = v.origin(s.Line)
		}
	}
	for i := range run.Invariants {
		if at := &run.Invariants[i].Place; at.File == "" {
			at.Line = v.origin(at.Line)
		}
	}
}

// addFailure adds the failure of a run to its group, and keeps its faults for shrinking. The lock
// is held.
func (e *explorer) addFailure(groups *[]*Group, seed uint64, f *Group, run *record.Run) {
	g := addToGroup(groups, seed, f)
	if isNew := g == f; isNew {
		e.cfg.Found(g)
	}
	if run != nil {
		g.keep(failedRun{seed, e.text.randomFaults(run, e.searchedVariant()), f.at, run.FailureTime()})
	}
}
