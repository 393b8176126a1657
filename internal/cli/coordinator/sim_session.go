package coordinator

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"runtime"
	"sync"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/cli/cmdline"
	"peerlab.example/peerlab/internal/lib/sleep"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/report/terminal"
	runnersim "peerlab.example/peerlab/internal/runner/sim"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/sim/fast"
	"peerlab.example/peerlab/internal/system/memory"
	"peerlab.example/peerlab/internal/testcoord/lab"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// simSession runs many simulations of one suite for "explore" and "study", and shows their
// progress.
type simSession struct {
	runnersim.Simulator
	setup lab.Setup
	set   map[string]string // params of the suite

	std          cmdline.Stdio
	began        time.Time
	line         *terminal.Line // nil without a terminal
	memoryNeeded memoryEstimate

	mu           sync.Mutex
	lastLogged   time.Time // guarded by mu; when the status was last printed without a terminal
	latestStatus string    // guarded by mu; the last text of setStatus
}

func (s *simSession) addSimFlags(flags *pflag.FlagSet, jobs *int) {
	flags.IntVar(jobs, "jobs", runtime.GOMAXPROCS(0), "maximum parallel runs")
	s.set = addSet(flags)
	s.Flags(flags)
}

// readSimSuite parses a suite with these params.
func (s *simSession) readSimSuite(
	std cmdline.Stdio, apps []func() app.App, file string, set map[string]string,
) (*suite.Suite, error) {
	s.setup.Suites.Params = set
	return parseOne(std, apps, s, file, &s.setup.Suites)
}

// parseOne parses one suite for a runner, and finds its programs.
func parseOne(std cmdline.Stdio, apps []func() app.App, r runnerAbilities, file string, o *suite.Options) (*suite.Suite, error) {
	suites, err := parseSuites(std, apps, r, nil, []string{file}, o)
	if err == nil {
		err = findPrograms(std, r, suites[0]).orNil()
	}
	if err != nil {
		return nil, err
	}
	return suites[0], nil
}

// withSimulator builds and starts the simulator for the run that spec describes, calls work, and
// closes the simulator.
func (s *simSession) withSimulator(
	ctx context.Context, spec *sim.Spec, work func(context.Context) (failed bool, err error),
) error {
	s.setup.Itself = cmdline.SelfCommand
	s.setup.Say = cmdline.NoticePrinter(s.std.Err)
	if err := s.Open(ctx, &s.setup, spec); err != nil {
		return cmp.Or(cmdline.Interrupted(ctx), withExitCode(err))
	}
	defer s.Close()
	return s.withProgress(ctx, work)
}

// withProgress calls work while it shows the progress and guards the memory. If work reports a
// failure, it returns an error with the exit code Failed.
func (s *simSession) withProgress(ctx context.Context, work func(context.Context) (failed bool, err error)) error {
	s.began = time.Now()
	s.lastLogged = s.began
	s.latestStatus = "no run has finished yet"
	defer s.line.Set("")
	defer sleep.Repeat(ctx, heartbeatInterval, func(context.Context) { s.repeatStatus() })()
	var failed bool
	var err error
	guard := memoryGuard{memoryEstimate: s.memoryNeeded, free: memory.Free, say: cmdline.NoticePrinter(s.std.Err)}
	memoryErr := guard.run(ctx, func(ctx context.Context) { failed, err = work(ctx) })
	if err = cmp.Or(memoryErr, err); err == nil && failed {
		err = cmdline.Exit{Code: cmdline.Failed}
	}
	return cmp.Or(cmdline.Interrupted(ctx), err)
}

// progressLogInterval is the time between lines of progress without a terminal.
const progressLogInterval = 10 * time.Second

// setStatus shows the progress. An empty text removes it from the terminal.
func (s *simSession) setStatus(text string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.latestStatus = text
	s.showStatus()
}

// repeatStatus shows the latest status again with the current elapsed time, so that long runs do
// not look like a hang.
func (s *simSession) repeatStatus() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.showStatus()
}

// showStatus shows the latest text. The caller holds the lock.
func (s *simSession) showStatus() {
	text := s.latestStatus
	if text != "" {
		text = terminal.Join(terminal.Elapsed(time.Since(s.began)), text)
	}
	switch {
	case s.line != nil:
		s.line.Set(text)
	case text != "" && time.Since(s.lastLogged) > progressLogInterval:
		s.lastLogged = time.Now()
		_, _ = fmt.Fprintln(s.std.Err, text)
	}
}

// simRunFunc returns the function that simulates one run of a suite, and returns its record.
func (s *simSession) simRunFunc(testSuite *suite.Suite) func(context.Context, *sim.Spec) (*record.Run, error) {
	return func(ctx context.Context, spec *sim.Spec) (*record.Run, error) {
		book := record.New(runHead(testSuite, s, spec.Seed))
		_, err := s.Simulate(ctx, &s.setup, spec, book)
		return simulationResult(book, err)
	}
}

// simulationResult returns the record of a simulation. The record is nil if the run did not finish,
// unless the simulation aborted.
func simulationResult(book *record.Book, err error) (*record.Run, error) {
	run := book.Run()
	if _, aborted := errors.AsType[*sim.AbortError](err); !run.Over && !aborted {
		return nil, err
	}
	return run, err
}

// verdict returns the first word of the summary line. If early is set, some runs are missing, so
// the verdict is never PASS.
func verdict(failed, early bool) string {
	switch {
	case failed:
		return "FAIL"
	case early:
		return "ENDED"
	}
	return "PASS"
}

// newWorkers returns the hidden commands with which the simulator starts this program as a worker
// process.
func newWorkers(std cmdline.Stdio, apps []func() app.App) []*cobra.Command {
	return []*cobra.Command{
		cmdline.Worker(runnersim.Worker+" FILE DIR", "run machines for --runner sim", 2,
			func(ctx context.Context, args []string) error {
				return runMachines(ctx, std.In, std.Out, args[0], args[1])
			}),
		cmdline.Worker(sim.FastWorker, "run peers for --fast --no-build", 0, func(context.Context, []string) error {
			fast.Work(std.In, os.Stdout, apps)
			return nil
		}),
	}
}
