// Package study simulates a suite with several values of a param, such as the number of peers. It
// collects the measures for each value, together with the expected numbers from package predict.
package study

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"peerlab.example/peerlab/internal/measure"
	"peerlab.example/peerlab/internal/membership"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/report"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// Config configures a study.
type Config struct {
	// Suite is the suite to run. Param is the param that varies, and Values has its values in
	// ascending order.
	Suite  *suite.Suite
	Param  string
	Values []int
	// Seed is the seed of the first run for each value. Runs is the number of runs for each value.
	Seed uint64
	Runs int
	// Jobs is the number of concurrent runs.
	Jobs int
	// Specs has the simulation for each value, without a seed.
	Specs map[int]*sim.Spec
	// Run runs a simulation. A sim.BrokenError counts as a failed run. Any other error ends the
	// study.
	Run func(context.Context, *sim.Spec) (*record.Run, error)
	// Progress is called after each run, but never concurrently. It may be nil.
	Progress func(done Done)
	// Tuning has the gossip timings of the suite. If Param is not the number of peers, Tuning is
	// nil, and the study has no expected numbers.
	Tuning *membership.Tuning
}

// Done describes a finished run.
type Done struct {
	Value int
	Seed  uint64
	Why   string // the first failure, or "" if the run passed
	// Runs is the number of finished runs, and All is the number of all runs.
	Runs, All int
}

// Run runs the study. It returns the results so far even if ctx ends or a run cannot start.
func Run(ctx context.Context, cfg Config) (*report.Study, error) {
	s := &studying{cfg: cfg, measures: make(map[int][]record.Measure)}
	running, untilError := errgroup.WithContext(ctx)
	running.SetLimit(max(1, cfg.Jobs))
	for _, value := range cfg.Values { // the smallest first, because they soon have results
		for i := range cfg.Runs {
			running.Go(func() error { return s.simulate(untilError, value, cfg.Seed+uint64(i)) }) //nolint:gosec // i is not negative
		}
	}
	err := running.Wait()
	return s.study(), errors.Join(err, context.Cause(ctx))
}

type studying struct {
	cfg Config

	mu       sync.Mutex
	done     int                      // guarded by mu
	measures map[int][]record.Measure // guarded by mu; of all passed runs, by value
	failures []string                 // guarded by mu
}

// simulate runs the suite once. It returns an error if the run could not start.
func (s *studying) simulate(ctx context.Context, value int, seed uint64) error {
	if ctx.Err() != nil {
		return nil
	}
	spec := *s.cfg.Specs[value]
	spec.Seed, spec.Abrupt = seed, sim.Abruptly(seed-s.cfg.Seed)
	run, err := s.cfg.Run(ctx, &spec)
	s.mu.Lock()
	defer s.mu.Unlock()
	done := Done{Value: value, Seed: seed, All: len(s.cfg.Values) * s.cfg.Runs}
	var broke *sim.BrokenError
	switch {
	case errors.As(err, &broke):
		done.Why = "the simulation broke: " + broke.Why
	case err != nil && ctx.Err() != nil:
		return nil // interrupted
	case err != nil:
		return fmt.Errorf("%s = %d, seed %d: %w", s.cfg.Param, value, seed, err)
	case run.OK():
		s.measures[value] = append(s.measures[value], measures(run)...)
	default:
		done.Why = run.Failures()[0].Summary()
	}
	s.done++
	done.Runs = s.done
	if done.Why != "" {
		s.failures = append(s.failures, fmt.Sprintf("%s = %d, seed %d: %s", s.cfg.Param, value, seed, done.Why))
	}
	if s.cfg.Progress != nil {
		s.cfg.Progress(done)
	}
	return nil
}

// A study leaves out expectations that passed in less than shortestShown.
const shortestShown = time.Millisecond

// measures returns the measures of a run that have samples, and the waits of its expectations.
func measures(r *record.Run) []record.Measure {
	waits := slices.DeleteFunc(measure.Waits(r), func(m record.Measure) bool { return m.Max < record.Number(shortestShown) })
	return slices.DeleteFunc(slices.Concat(r.Measures, waits), func(m record.Measure) bool { return len(m.Samples) == 0 })
}

func (s *studying) study() *report.Study {
	out := &report.Study{
		Suite: s.cfg.Suite.Name, File: s.cfg.Suite.File, Param: s.cfg.Param, Values: s.cfg.Values, Runs: s.cfg.Runs, Seed: s.cfg.Seed, Failures: s.failures,
	}
	slices.Sort(out.Failures)
	for _, name := range s.names() {
		series := report.Series{Name: name}
		for _, v := range s.cfg.Values {
			if p := s.point(&series, v); p.Runs > 0 {
				series.Points = append(series.Points, p)
			}
		}
		if s.cfg.Tuning != nil {
			series.Theory = theory(name, *s.cfg.Tuning, s.cfg.Values)
		}
		out.Series = append(out.Series, series)
	}
	return out
}

// names returns the names of all measures, in the order of the suite.
func (s *studying) names() []string {
	var names []string
	for _, v := range s.cfg.Values {
		for _, m := range s.measures[v] {
			if !slices.Contains(names, m.Name) {
				names = append(names, m.Name)
			}
		}
	}
	return names
}

// point combines the runs for one value.
func (s *studying) point(series *report.Series, value int) report.Point {
	p := report.Point{Value: value}
	var least, median, most []float64
	for _, m := range s.measures[value] {
		if m.Name != series.Name {
			continue
		}
		series.Rate = m.Rate
		number := func(part float64) float64 {
			if m.Rate {
				return float64(measure.Quantile(measure.Sorted(m.Samples), part))
			}
			return time.Duration(measure.Quantile(measure.Sorted(m.Samples), part)).Seconds()
		}
		p.Runs++
		p.Samples += len(m.Samples)
		least, median, most = append(least, number(0)), append(median, number(0.5)), append(most, number(1))
	}
	p.Least, p.Median, p.Most = spread(least), spread(median), spread(most)
	return p
}

func spread(numbers []float64) report.Spread {
	if len(numbers) == 0 {
		return report.Spread{}
	}
	sum := 0.0
	for _, n := range numbers {
		sum += n
	}
	return report.Spread{Mean: sum / float64(len(numbers)), Low: slices.Min(numbers), High: slices.Max(numbers)}
}
