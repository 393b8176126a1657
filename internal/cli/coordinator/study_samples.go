package coordinator

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"peerlab.example/peerlab/internal/experiment/explore"
	"peerlab.example/peerlab/internal/experiment/study"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/report"
	"peerlab.example/peerlab/internal/sim"
)

// sampleRuns prints the failures of a study, and saves one sample run for each point. A study runs
// a suite several times at each point, which is a combination of parameter values. The sample is
// the first run that failed there, or else the first run. Its full report is written at once, so
// that no run stays in memory.
//
// The Seed of an explore.Summary numbers the runs of the whole study. grid.Locate turns it into the
// point and the real seed.
type sampleRuns struct {
	grid  *study.Grid
	dir   string // the directory of the report, or ""
	print func(lines []string)
	debug func(point int, seed uint64) []string // returns a line with the command that debugs a run

	mu      sync.Mutex
	samples map[int]explore.Summary // guarded by mu; by point
	err     error                   // guarded by mu
	all     []explore.Summary       // guarded by mu; the runs of this machine

	inCSV int // how many elements of all updateCSV has written
}

// addRun is called for each run that finishes on this machine.
func (r *sampleRuns) addRun(s explore.Summary, run *record.Run) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.printFailure(s)
	r.all = append(r.all, s)
	if r.dir != "" && r.prefers(s, r.samples) {
		r.save(s, run)
	}
}

// resume takes over the runs of an earlier command, which has saved their reports.
func (r *sampleRuns) resume(earlier []explore.Summary) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.all = slices.Clone(earlier)
	for _, s := range earlier {
		r.printFailure(s)
		point, _ := r.grid.Locate(s.Seed)
		_, err := os.Stat(filepath.Join(r.dir, report.PointDir(point), report.FilePage))
		if err == nil && r.prefers(s, r.samples) {
			r.samples[point] = s
		}
	}
}

// updateCSV writes the runs so far. After an error, the next call tries again, and so does the end
// of the study.
func (r *sampleRuns) updateCSV() {
	r.mu.Lock()
	runs := r.all
	r.mu.Unlock()
	if r.dir == "" || len(runs) == r.inCSV {
		return
	}
	runs = slices.SortedFunc(slices.Values(runs), func(a, b explore.Summary) int { return cmp.Compare(a.Seed, b.Seed) })
	if report.WriteStudyCSV(r.grid.Results(runs), r.dir) == nil {
		r.inCSV = len(runs)
	}
}

func (r *sampleRuns) printFailure(s explore.Summary) {
	if s.Failure != "" {
		hint := indent("  ", r.debug(r.grid.Locate(s.Seed)))
		r.print(append([]string{r.grid.Name(s.Seed) + " fails: " + s.Failure}, hint...))
	}
}

// prefers reports whether a run should replace the sample of its point in soFar.
func (r *sampleRuns) prefers(s explore.Summary, soFar map[int]explore.Summary) bool {
	point, seed := r.grid.Locate(s.Seed)
	old := soFar[point]
	if s.Failure == "" {
		isFirstRun := seed == r.grid.Seed
		return old.Failure == "" && isFirstRun
	}
	return old.Failure == "" || s.Seed < old.Seed
}

// save writes the report of a run. The lock is held.
func (r *sampleRuns) save(s explore.Summary, run *record.Run) {
	if run == nil {
		return
	}
	whole := *run
	whole.Title = run.Suite + ", " + r.grid.Name(s.Seed)
	if s.Failure != "" && (run.OK() || !run.Over) { // the record itself does not show the failure
		withProblem(&whole, "the simulation aborted", errors.New(s.Failure))
	}
	point, _ := r.grid.Locate(s.Seed)
	if err := report.Write(&whole, filepath.Join(r.dir, report.PointDir(point))); err != nil {
		r.err = cmp.Or(r.err, err)
		return
	}
	r.samples[point] = s
}

// replayRemoteSamples prints the failures and saves the samples of runs on other machines. Those
// send only summaries, so it simulates the sample of each point again to get its report.
func (r *sampleRuns) replayRemoteSamples(ctx context.Context, search explore.Config, found *explore.Findings) error {
	wanted := map[int]explore.Summary{}
	for _, s := range found.Summaries {
		r.printFailure(s)
		if point, _ := r.grid.Locate(s.Seed); r.prefers(s, wanted) {
			wanted[point] = s
		}
	}
	if r.dir == "" || !found.Complete || ctx.Err() != nil {
		return nil
	}
	points := slices.Sorted(maps.Keys(wanted))
	run, status := search.Run, search.Status
	// Reuse the search to run the samples in parallel: its seed i stands for the sample of
	// points[i-1].
	runNumberOf := func(i uint64) uint64 { return wanted[points[i-1]].Seed }
	search.Last = uint64(len(points))
	search.Status = func(text string) { status("replaying one run per data point for the report: " + text) }
	search.Run = func(ctx context.Context, spec *sim.Spec) (*record.Run, error) {
		return run(ctx, &sim.Spec{Seed: runNumberOf(spec.Seed)}) // a study's Run needs only the number
	}
	search.Ran = func(s explore.Summary, run *record.Run) {
		r.mu.Lock()
		defer r.mu.Unlock()
		s.Seed = runNumberOf(s.Seed)
		r.save(s, run)
	}
	if _, err := explore.Run(ctx, search); err != nil {
		return fmt.Errorf("replay a run for --report: %w", err)
	}
	return nil
}

// addTo tells the points of a study where their runs are. It returns the first error of saving a run.
func (r *sampleRuns) addTo(s *report.Study) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	for point, run := range r.samples {
		p := &s.Points[point]
		p.Dir = report.PointDir(point)
		_, p.KeptSeed = r.grid.Locate(run.Seed)
	}
	return r.err
}
