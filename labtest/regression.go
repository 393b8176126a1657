package labtest

import (
	"math"
	"testing"

	"peerlab.example/peerlab/internal/experiment/explore"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// This file runs regression tests. "peerlab explore" writes such a suite when it finds a bug. Its
// line "seed N replay …" names the seed and the simulation engine that showed the bug.

// replayOf returns the settings in a suite's line "seed N replay …". It returns nil if there is no
// such line, or if the suite has errors, which a later call of load reports.
func (c *testCall) replayOf(file string) *suite.Replay {
	src, err := c.options.Read(file)
	if err != nil {
		return nil
	}
	s, err := suite.Parse(file, src, c.options) // these options allow all features of machines
	if err != nil {
		return nil
	}
	return s.Replay
}

// openRegression loads a regression test and builds its simulation. It uses the engine that the
// suite names, unless a flag, Explore or ExploreFast has forced another.
func (c *testCall) openRegression(t *testing.T, file string, chosen engineChoice, replay *suite.Replay) simulation {
	t.Helper()
	if testing.Short() {
		t.Skip("skipping the regression test: its simulation is slow to build")
	}
	engine := sim.WebAssembly
	if chosen.forced {
		engine = chosen.engine
	} else if replay.Fast {
		engine = sim.OneProcess
	}
	s := c.load(t, file, engine, replay)
	if err := s.open(t); err != nil {
		t.Fatalf("labtest: cannot replay the seed of this suite (-short skips it): %v", err)
	}
	return s
}

// otherSeeds is how many seeds a regression test tries after its own, because any edit can change the
// run of a seed. Together they catch, nine times in ten, a bug that shows in a quarter of all runs.
const otherSeeds = 7

// tryOtherSeeds runs the suite with the next seeds, and stops at the first failure.
func (s simulation) tryOtherSeeds(t *testing.T) {
	own := s.spec.Seed % math.MaxInt64 // so that the sums cannot overflow
	s.search(t, explore.Config{First: own + 1, Last: own + otherSeeds})
}
