package labtest

import (
	"math"
	"testing"

	"peerlab.example/peerlab/internal/experiment/explore"
	runnersim "peerlab.example/peerlab/internal/runner/sim"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// regression is a suite with a line "seed N replay …", as explore writes it.
type regression struct {
	suite.Replay
	file, call string
	options    suite.Options
}

// replayOf returns the simulation that a suite names. It returns nil if there is none, or if the suite
// has mistakes, which load reports.
func replayOf(file string, options suite.Options) *suite.Replay {
	src, err := options.Read(file)
	if err != nil {
		return nil
	}
	s, err := suite.Parse(file, src, withRunner(options, runnersim.About(false))) // it has the most abilities
	if err != nil {
		return nil
	}
	return s.Replay
}

func withRunner(o suite.Options, simulation suite.Runner) suite.Options {
	o.Runners = runnersim.Among(o.Runners, simulation)
	return o
}

// run checks the suite in the simulation that it names, unless a flag or a search has chosen one.
func (r regression) run(t *testing.T, c choice, do check) {
	if testing.Short() {
		t.Skip("skipping the regression test: its simulation is slow to build")
	}
	m, open, runner := defaultSimulation, inGuest, machines()
	if c.forced && c.mode == fastSimulation || !c.forced && r.Fast {
		m, open, runner = fastSimulation, inSeededWorkers, runnersim.About(true)
	}
	s, spec := load(t, r.file, withRunner(r.options, runner), m)
	if s.Native {
		open = onNativeMachines
	}
	spec.Latency = r.Latency
	do(t, s, spec, m, open(t, r.call))
}

// otherSeeds is how many seeds a regression test tries after its own, because any edit can change the
// run of a seed. Together they catch, nine times in ten, a bug that shows in a quarter of all runs.
const otherSeeds = 7

// tryOtherSeeds runs the suite with the next seeds, and stops at the first failure.
func (e explorer) tryOtherSeeds(t *testing.T) {
	own := e.spec.Seed % math.MaxInt64 // so that the sums cannot overflow
	e.search(t, explore.Config{First: own + 1, Last: own + otherSeeds})
}
