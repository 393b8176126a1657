package coordinator

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"peerlab.example/peerlab/internal/cli/cmdline"
	"peerlab.example/peerlab/internal/cli/prompt"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/lib/sleep"
	"peerlab.example/peerlab/internal/record"
	runnersim "peerlab.example/peerlab/internal/runner/sim"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/testcoord/crew"
	"peerlab.example/peerlab/internal/testcoord/lab"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// This file implements "peerlab lab --at", which opens a prompt at any time of a simulated run. It
// also builds the commands that a failed run prints for reproducing it.
//
// Another program, suite or library can give a seed another run. A printed command therefore has
// checksums in --sums, with which the replay is compared.

// replayFlags holds --at and --sums, which select a time in a simulated run.
type replayFlags struct {
	at   time.Duration
	sums string // see runnersim.Sums
}

// addReplayFlags adds --at and --sums, and the flags that are needed to reproduce the run.
func (f *runFlags) addReplayFlags(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.DurationVar(&f.replay.at, "at", 0, "simulate FILE.lab, and open the prompt at this `TIME` of the run")
	flags.StringVar(&f.replay.sums, "sums", "", "compare the run with the original, which has these `CHECKSUMS`")
	f.addLimits(flags)
	cmdline.GroupFlags(cmd, "simulated run")
}

// addLimits adds the limits that a command needs to reproduce a run.
func (f *runFlags) addLimits(flags *pflag.FlagSet) {
	flags.DurationVar(&f.Timeout, "timeout", 0, "timeout for suites that set none (default unlimited)")
	flags.DurationVar(&f.StepTimeout, "step-timeout", defaultStepTimeout, "timeout for commands without \"within\"")
	flags.BoolVar(&f.KeepGoing, "keep-going", false, "continue after a failed step")
	flags.IntVar(&f.KeepEvents, "keep-events", crew.DefaultKeepEvents, "events to keep per peer; later ones are only counted")
}

// reproduceLines returns the commands that reproduce, debug and replay a failed run. at is the time
// of the failure, or 0 if that is unknown, for example after an endless loop. run may be nil.
func reproduceLines(r runnerInfo, s *lab.Setup, testSuite *suite.Suite, seed uint64, at time.Duration, run *record.Run) []string {
	lines := append([]string{reproduceHint(r, s, seed, testSuite)}, debugHint(r, s, testSuite, seed)...)
	if replay := replayCommand(r, s, testSuite, seed, at, run); at != 0 && replay != "" && !failedToStart(run) {
		lines = append(lines, "to look at the failure: "+replay)
	}
	return append(lines, buildFlagsHint(r, testSuite)...)
}

// failedToStart reports whether a run ended before its first step, so that there is nothing to
// replay. run may be nil.
func failedToStart(run *record.Run) bool {
	if run == nil {
		return false
	}
	c, neverReady := run.Count(), func(l record.Life) bool { return l.Ready == 0 }
	return c.Passed+c.Failed+c.Running == 0 && slices.ContainsFunc(run.Lives, neverReady)
}

// buildFlagsHint returns a line that tells the user to set GOFLAGS, if the programs of a suite were
// built with -race or -cover. Without -race, a seed that found a data race would pass.
func buildFlagsHint(r runnerInfo, testSuite *suite.Suite) []string {
	if engine, _ := fastEngine(r, testSuite); engine != sim.NativeMachines {
		return nil
	}
	flags := os.Getenv("GOFLAGS")
	if strings.Contains(flags, "-race") || strings.Contains(flags, "-cover") {
		return []string{"for the same build, first: export GOFLAGS=" + phrase.Clean(phrase.ShellWords(flags))}
	}
	return nil
}

// replayCommand returns the command that opens the prompt at a time of a simulated run, or "". run
// may be nil.
func replayCommand(r runnerInfo, s *lab.Setup, testSuite *suite.Suite, seed uint64, at time.Duration, run *record.Run) string {
	simulated, ok := r.(interface {
		Sums(*suite.Suite, *record.Run) (*runnersim.Sums, error)
	})
	if !ok {
		return ""
	}
	runnerFlags, deterministic := runnerFlagsFor(r, testSuite)
	if !deterministic {
		return ""
	}
	sums, err := simulated.Sums(testSuite, run)
	if err != nil {
		return ""
	}
	if testSuite.Fast && !slices.Contains(runnerFlags, "--fast") { // override the suite's default
		runnerFlags = append(runnerFlags, "--runner", sim.RunnerName)
	}
	words := append([]string{"lab", "--at", prompt.Seconds(at), "--sums", sums.String()},
		reproduceFlags(runnerFlags, s, seed)...)
	return commandLine(words, testSuite.File)
}

// openReplay simulates a suite, and opens the prompt at a moment of the run.
func (s *session) openReplay(ctx context.Context, job *lab.Job) error {
	f, testSuite := s.flags, job.Suite
	simulated := f.runner.(*runnersim.Runner) //nolint:forcetypeassert // the caller has checked it
	spec := simulated.Spec(job.Setup, testSuite)
	spec.Seed = job.Seed
	if err := simulated.Prepare(ctx, job.Setup, spec); err != nil {
		return withExitCode(err)
	}
	if err := simulated.NeedDeterminism("--at"); err != nil {
		return withExitCode(err)
	}
	run, err := s.checkedReplay(ctx, simulated, job, spec)
	if err != nil {
		return err
	}
	if !run.Run.Settings.Deterministic {
		job.Say("this run is not deterministic, so each jump in time may show a different execution")
	}
	p := prompt.New(s.promptConfig(s.std), job)
	commandAt := func(at time.Duration) string {
		return replayCommand(f.runner, job.Setup, testSuite, job.Seed, at, run.Run)
	}
	if err := p.AttachReplay(run, cmp.Or(f.replay.at, run.End), commandAt); err != nil {
		return cmdline.UsageError(fmt.Errorf("--at: %w", err))
	}
	err = p.OpenReplay(ctx)
	if err == nil && p.Failed() {
		err = cmdline.Exit{Code: cmdline.Failed}
	}
	return err
}

// checkedReplay simulates a spec, and compares its run with --sums.
func (s *session) checkedReplay(ctx context.Context, r *runnersim.Runner, job *lab.Job, spec *sim.Spec) (_ *sim.Replay, err error) {
	var want *runnersim.Sums
	if text := s.flags.replay.sums; text != "" {
		if want, err = runnersim.ParseSums(text); err != nil {
			return nil, cmdline.UsageError(fmt.Errorf("--sums: %w", err))
		}
	}
	book := record.New(s.head(job))
	stop := showReplay(ctx, book, cmdline.NoticePrinter(s.std.Err))
	replay, err := r.Replay(ctx, job.Setup, spec, book)
	stop()
	if want == nil || ctx.Err() != nil {
		return replay, withExitCode(err)
	}
	var run *record.Run // stays nil after an error, which a changed input may explain
	if err == nil {
		run = replay.Run
	}
	switch difference := r.CheckSums(want, job.Suite, run); {
	case errors.Is(difference, runnersim.ErrOtherRun): // no error, or a nondeterministic run could never open
		job.Say("%v", difference)
	case difference != nil:
		return nil, cmdline.UsageError(errors.Join(err, difference))
	}
	return replay, withExitCode(err)
}

// showReplay regularly prints the progress of the run that book records, until stop is called.
func showReplay(ctx context.Context, book *record.Book, say func(string, ...any)) (stop func()) {
	return sleep.Remind(ctx, func(waited time.Duration) {
		if events := book.Run().Events; len(events) > 0 { // until the first event, the build shows its own progress
			say("still replaying, after %s; the latest event is at %s", waited, phrase.Duration(events[len(events)-1].At))
		}
	})
}
