package labtest

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/cli/cmdline"
	"peerlab.example/peerlab/internal/record"
	runnersim "peerlab.example/peerlab/internal/runner/sim"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/testcoord/lab"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// simulation is a parsed suite, with the simulator that runs it.
type simulation struct {
	suite     *suite.Suite
	spec      *sim.Spec
	simulator *runnersim.Simulator
}

// newSetup returns the settings of all simulations.
func newSetup() *lab.Setup { return &lab.Setup{Say: printProgress, Itself: cmdline.SelfCommand} }

// load reads a suite for the simulator with this engine, and ends the test if it has mistakes. With
// sim.OneProcess, the suite may choose native machines.
func (c *testCall) load(t *testing.T, file string, engine sim.Engine, replay *suite.Replay) simulation {
	t.Helper()
	src, err := c.options.Read(file)
	if err != nil {
		t.Fatal(err)
	}
	simulator := c.simulators[engine]
	parse, options := simulator.Parse, runnersim.With(c.options, simulator.About())
	switch {
	case engine == inTest:
		parse, options = suite.Parse, runnersim.WithRealDisks(c.options, inTestAbilities())
	case engine == sim.WebAssembly && replay == nil:
		options = runnersim.With(c.options, withoutTornWrites(simulator.About()))
	}
	of, err := parse(file, src, options)
	if err != nil {
		t.Fatalf("errors in the suite:\n%v", err)
	}
	spec := simulator.Spec(newSetup(), of)
	spec.Seed = cmp.Or(*seed, of.Seed, 1)
	if replay != nil {
		spec.Latency = replay.Latency
	}
	return simulation{suite: of, spec: spec, simulator: simulator}
}

// withoutTornWrites keeps chaos from tearing writes, which would fail searches that pass with
// earlier releases.
func withoutTornWrites(r suite.Runner) suite.Runner {
	r.Can = slices.DeleteFunc(r.Can, func(a suite.Ability) bool { return a == suite.CanTear })
	r.Why[suite.CanTear] = "because go test tears writes only on native machines and in regression tests"
	return r
}

// open builds what the runs need, and ends the test if that fails. If only the deterministic worker
// cannot be built, open returns why, and the test binary takes its place.
func (s simulation) open(t *testing.T) (notDeterministic error) {
	t.Helper()
	if err := s.simulator.Open(t.Context(), newSetup(), s.spec); err != nil {
		t.Fatalf("labtest: %v", err)
	}
	if s.engine().Deterministic() {
		return nil
	}
	return s.simulator.WorkerErr()
}

func (s simulation) engine() sim.Engine { return s.simulator.EngineFor(s.suite) }

func (s simulation) settings() record.Settings {
	settings := s.engine().Settings()
	settings.Race = s.simulator.DetectsRaces(s.suite)
	return settings
}

func (s simulation) newBook(seed uint64) *record.Book {
	return record.New(record.Run{
		Suite: s.suite.Name, File: s.suite.File, Peers: s.suite.Peers, Tags: s.suite.Tags, Strict: s.suite.Strict,
		Runner: sim.RunnerName, Seed: seed, Settings: s.settings(),
	})
}

// run runs a variant of the spec. The error says why some steps did not run.
func (s simulation) run(ctx context.Context, spec *sim.Spec) (*record.Run, error) {
	book := s.newBook(spec.Seed)
	logs, err := s.simulator.Simulate(ctx, newSetup(), spec, book)
	if output := logs[record.OutputLog]; err == nil && strings.Contains(output, failedInWorker) {
		err = fmt.Errorf("the worker's output with seed %d:\n%s", spec.Seed, output)
	}
	return book.Run(), err
}
