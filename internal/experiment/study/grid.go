// Package study runs a suite with all combinations of the values of some params, and collects its
// measures. Each combination is a point, and gets several runs with different seeds.
//
// A study is implemented as one search of package explore, in which each "seed" is really the
// number of a run among those of all points. That way, a study can be split into shards and run on
// Kubernetes pods, just as a search can.
package study

import (
	"context"
	"fmt"

	"peerlab.example/peerlab/internal/experiment/explore"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/report"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// Grid has all that decides the runs of a study. Its JSON is all that a remote pod needs.
type Grid struct {
	Axes []report.Axis
	// Points are in the order of Combinations.
	Points []Point
	// Each point has Runs runs, the first with Seed. Each further run adds 1.
	Seed uint64
	Runs int
}

// Point is the suite with one combination of values.
type Point struct {
	Values []string
	// Spec has no seed. Peers are those of Suite, which a pod cannot parse.
	Spec  sim.Spec
	Peers []string
	Suite *suite.Suite `json:"-"`
}

// Size returns the number of runs. They have the numbers from 1 to Size.
func (g *Grid) Size() uint64 { return uint64(len(g.Points) * g.Runs) } //nolint:gosec // not negative

// Locate returns the index of a run's point, and its seed.
func (g *Grid) Locate(number uint64) (point int, seed uint64) {
	runs := uint64(g.Runs)           //nolint:gosec // not negative
	point = int((number - 1) / runs) //nolint:gosec // there are few points
	return point, g.Seed + (number-1)%runs
}

// Starts returns how many different starts some runs had. See sim.Spec.StartSeed.
func (g *Grid) Starts(runs []explore.Summary) int {
	type start struct {
		point int
		seed  uint64
	}
	seen := map[start]bool{}
	for _, run := range runs {
		point, seed := g.Locate(run.Seed)
		seen[start{point, g.Points[point].Spec.StartSeed(seed)}] = true
	}
	return len(seen)
}

// Name returns the name of a run, such as "n = 30, up = 2m, seed 1".
func (g *Grid) Name(number uint64) string {
	point, seed := g.Locate(number)
	return fmt.Sprintf("%s, seed %d", report.Label(g.Axes, g.Points[point].Values), seed)
}

// Runner returns the runner for the search. It translates the number of a run, which arrives as the
// seed, to a point and a real seed. runners has one for each point.
func (g *Grid) Runner(runners []explore.Runner) explore.Runner {
	return func(ctx context.Context, numbered *sim.Spec) (*record.Run, error) {
		point, seed := g.Locate(numbered.Seed)
		spec := g.Points[point].Spec
		spec.Seed, spec.Abrupt = seed, sim.Abruptly(seed-g.Seed)
		run, err := runners[point](ctx, &spec)
		if err != nil {
			err = fmt.Errorf("%s: %w", g.Name(numbered.Seed), err)
		}
		return run, err
	}
}

// Search returns the config of the search, without its Jobs, its Shard and its callbacks.
func (g *Grid) Search(runners []explore.Runner) explore.Config {
	return explore.Config{
		Study: true, First: 1, Last: g.Size(), Run: g.Runner(runners),
		Spec: sim.Spec{Sources: g.Points[0].Spec.Sources}, Suite: g.Points[0].Suite,
		Status: func(string) {}, Found: func(*explore.Group) {},
	}
}
