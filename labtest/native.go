package labtest

import (
	"context"
	"fmt"
	"slices"
	"testing"

	"peerlab.example/peerlab/internal/cli/cmdline"
	"peerlab.example/peerlab/internal/record"
	runnersim "peerlab.example/peerlab/internal/runner/sim"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/sim/guest"
	"peerlab.example/peerlab/internal/sim/native"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// parseFast is suite.Parse for fastSimulation.
func parseFast(file string, src []byte, options suite.Options) (*suite.Suite, error) {
	unavailable := native.Check()
	if unavailable != nil {
		unavailable = fmt.Errorf("%w; use labtest.Explore, or -labseed without -labfast", unavailable)
	}
	return runnersim.ParseFast(file, src, options, machines(), unavailable)
}

// machines describes a simulation with each fault that explore can inject.
func machines() suite.Runner {
	runner := runnersim.About(false)
	others := []suite.Ability{suite.CanService, suite.CanNode, suite.CanServer, suite.CanCommand, suite.CanFiles, suite.CanUpgrade}
	runner.Can = slices.DeleteFunc(runner.Can, func(a suite.Ability) bool { return slices.Contains(others, a) })
	for _, a := range others {
		runner.Why[a] = "because go test runs only the test's own applications"
	}
	return runner
}

// onNativeMachines returns a simulator whose peers are processes of this test, built for native machines.
func onNativeMachines(t *testing.T, call string) simulator {
	t.Helper()
	g := findGuest(t, guest.Config{Native: true, Instrumented: true})
	pool, args := runnersim.MachinePool(g, cmdline.Itself), childArgs(t, call)
	t.Cleanup(pool.Close)
	return func(ctx context.Context, _ *testing.T, spec *sim.Spec, book *record.Book) error {
		spec.Args = args
		_, _, err := pool.Run(ctx, spec, book)
		return err
	}
}
