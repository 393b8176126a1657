package sim

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"testing"

	"peerlab.example/peerlab/internal/runner"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/sim/guest"
	"peerlab.example/peerlab/internal/sim/seeded"
	"peerlab.example/peerlab/internal/system/gobuild"
	"peerlab.example/peerlab/internal/testcoord/lab"
)

// With --fast, all peers of a simulation can run in one process, called a worker. A run is
// deterministic only if the worker is a special build of this program, whose Go runtime takes its
// scheduling and random numbers from the seed. This file builds that worker, and starts it.

// openFast makes the pool for runs in one process. If the deterministic worker cannot be built, this
// program takes its place.
func (s *Simulator) openFast(ctx context.Context, setup *lab.Setup) (*sim.Pool, error) {
	s.worker, s.workerErr = s.buildWorker(ctx, setup, false)
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	if s.workerErr != nil && !s.inTest() { // a test gets the error from WorkerErr instead
		setup.Say("runs with --fast are not deterministic: %v", s.workerErr)
	}
	args := append(slices.Clone(s.TestArgs), "coordinator", sim.FastWorker)
	pool := fastPool(s.worker, func() (*exec.Cmd, error) { return setup.Itself(args...) })
	pool.Slow = func(why string) { setup.Say("%s", why) }
	return pool, nil
}

// WorkerErr returns why Open could not build the deterministic worker. A test reports that itself.
func (s *Simulator) WorkerErr() error { return s.workerErr }

// buildWorker builds the deterministic worker, or finds it in the cache. With debug, the build is
// for a debugger.
func (s *Simulator) buildWorker(ctx context.Context, setup *lab.Setup, debug bool) (*gobuild.Built, error) {
	switch {
	case s.NoBuild:
		return nil, errors.New("--no-build is set")
	// A test binary may act as several programs, so it cannot be rebuilt as one.
	case testing.Testing() && !s.inTest():
		return nil, errors.New("this is a test binary; use package labtest instead")
	}
	b, err := s.builder(setup)
	if err != nil {
		return nil, err
	}
	return guest.Worker(ctx, b, debug)
}

// fastPool returns a pool of worker processes. itself returns the command that starts this program
// as a worker. If worker is not nil, that binary runs instead, with the same arguments.
func fastPool(worker *gobuild.Built, itself func() (*exec.Cmd, error)) *sim.Pool {
	pool := sim.NewPool(func() (*exec.Cmd, error) {
		cmd, err := itself()
		if err != nil {
			return nil, err
		}
		if worker != nil {
			cmd.Path, cmd.Env = worker.File, append(cmd.Environ(), utcEnv, executableEnv())
		}
		cmd.Env = append(cmd.Environ(), raceOptions())
		return cmd, nil
	})
	pool.Once = true // each process simulates only one run
	pool.Env = func(spec *sim.Spec) []string { return []string{seeded.DateEnv(spec.Date)} }
	return pool
}

// executableEnv returns the variable with which a worker finds the files beside this program.
func executableEnv() string {
	path, _ := os.Executable() // after an error, the worker uses its own
	return seeded.ExecutableVariable + "=" + path
}

// utcEnv makes a seed reproduce the same run in every time zone.
const utcEnv = "TZ=UTC"

// raceOptions returns the variable that makes a worker exit at its first data race.
func raceOptions() string {
	return "GORACE=" + os.Getenv("GORACE") + " halt_on_error=1 exitcode=66 log_path=stderr atexit_sleep_ms=0"
}

// NeedDeterminism returns an error if runs are not deterministic. flag is the flag that needs them
// to be, such as --verify. Call it after Open.
func (s *Simulator) NeedDeterminism(flag string) error {
	if s.Engine().Deterministic() {
		return nil
	}
	return &runner.UsageError{Err: fmt.Errorf("%s needs deterministic runs; fix the cause above, or use --runner sim without --fast", flag)}
}
