package labtest

import (
	"context"
	"flag"
	"fmt"
	"os/exec"
	"runtime"
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/cli/cmdline"
	"peerlab.example/peerlab/internal/record"
	runnersim "peerlab.example/peerlab/internal/runner/sim"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/sim/seeded"
	"peerlab.example/peerlab/internal/system/gobuild"
)

// inWorkers returns a simulator that starts a process for each run: this test, built by package seeded.
// If that build fails, it starts the test as it is.
func inWorkers(t *testing.T, call string) simulator {
	t.Helper()
	worker, err := buildWorker(t)
	if err != nil {
		say("these runs are not deterministic: %v", err)
	}
	return inPool(t, call, worker)
}

// inSeededWorkers is like inWorkers, but ends the test if the build fails.
func inSeededWorkers(t *testing.T, call string) simulator {
	t.Helper()
	worker, err := buildWorker(t)
	if err != nil {
		t.Fatalf("labtest: cannot replay the seed of this suite (-short skips it): %v", err)
	}
	return inPool(t, call, worker)
}

func buildWorker(t *testing.T) (*gobuild.Built, error) {
	t.Helper()
	builder, err := gobuild.UserBuilder(say)
	if err != nil {
		return nil, err
	}
	worker, err := seeded.Worker(t.Context(), builder, false)
	if err == nil {
		t.Cleanup(worker.Close)
	}
	return worker, err
}

// inPool returns a simulator that starts a worker for each run, or this test if worker is nil.
func inPool(t *testing.T, call string, worker *gobuild.Built) simulator {
	args := append(childArgs(t, call), "coordinator", runnersim.FastWorker)
	pool := runnersim.FastPool(worker, func() (*exec.Cmd, error) { return cmdline.Itself(args...) })
	pool.Slow = func(why string) { say("%s", why) }
	return func(ctx context.Context, _ *testing.T, spec *sim.Spec, book *record.Book) error {
		logs, _, err := pool.Run(ctx, spec, book)
		if output := logs[record.OutputLog]; err == nil && strings.Contains(output, failedInWorker) {
			return fmt.Errorf("the worker's output with seed %d:\n%s", spec.Seed, output)
		}
		return err
	}
}

// failedInWorker is in the output of a worker whose applications have called t.Error or the like.
const failedInWorker = "labtest: an application has failed this test in the worker"

// isSimulated reports whether this process is a guest or a worker of another test process.
func isSimulated() bool {
	isGuest := runtime.GOOS == "wasip1" || strings.Contains(gobuild.Self().Setting("-tags"), "peerlab_native")
	return isGuest || isWorker()
}

func isWorker() bool { return flag.Arg(2) == runnersim.FastWorker }
