package coordinator

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/cli/cmdline"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/report/terminal"
	runnersim "peerlab.example/peerlab/internal/runner/sim"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/sim/dump"
	"peerlab.example/peerlab/internal/testcoord/lab"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// This file implements "run --dump", and "debug" for unmodified programs, which opens a dump in gdb.

// checkDump returns an error if --dump cannot work for some suites.
func (f *runFlags) checkDump(suites []*suite.Suite) error {
	if f.dump == "" {
		return nil
	}
	if f.reports.dir != "" && isWithin(f.dump, f.reports.dir) {
		return errors.New("--dump must be outside the directory of --report, because a dump can hold secrets")
	}
	for _, testSuite := range suites {
		if engine, _ := fastEngine(f.runnerOf(testSuite), testSuite); engine != sim.NativeMachines {
			return fmt.Errorf("--dump: %s: %w", testSuite.File, sim.ErrCannotDump)
		}
		if err := cmp.Or(dump.Check(f.dump, testSuite.Peers), os.MkdirAll(f.dump, 0o700)); err != nil {
			return fmt.Errorf("--dump: %w", err)
		}
	}
	return cmdline.CheckDir("--dump", f.dump)
}

// isWithin reports whether a path is dir, or below it.
func isWithin(path, dir string) bool {
	path, _ = filepath.Abs(path) // without a working directory, no suite could be read
	dir, _ = filepath.Abs(dir)
	relative, err := filepath.Rel(dir, path)
	return err == nil && filepath.IsLocal(relative)
}

// writeDump dumps a run if --dump asks for that. run may be nil. The record does not learn of the
// dump, so no report has it.
func (r *runBatch) writeDump(ctx context.Context, job *lab.Job, run *record.Run, round int) error {
	f := r.flags
	simulated, ok := f.runnerOf(job.Suite).(*runnersim.Runner)
	if !ok || f.dump == "" || run == nil || ctx.Err() != nil || f.untilFailure && run.OK() {
		return nil
	}
	dumped, err := simulated.Dump(ctx, job, filepath.Join(f.dump, r.runDir(job.Suite, round)))
	if err != nil {
		return fmt.Errorf("--dump: %s", phrase.Clean(err.Error())) // it may have a path of a guest
	}
	printDump(job.Out, dumped)
	return nil
}

func printDump(out io.Writer, dumped *dump.Summary) {
	_, _ = fmt.Fprintln(out, strings.Join(dumped.Lines(dump.Shown), "\n"))
}

// gdbCommand runs a job, dumps it to dir, and returns the command that opens the core of the peer
// that has failed, or that the user chooses.
func gdbCommand(ctx context.Context, debugger *runnersim.Debugger, job *lab.Job, dir string) (*exec.Cmd, error) {
	if debugger.Listen != "" {
		return nil, cmdline.UsageError(errors.New("--listen needs Go source; for core files, use \"run --fast --dump DIR\""))
	}
	if _, err := exec.LookPath("gdb"); err != nil {
		return nil, cmdline.UsageError(errors.New("gdb is not in PATH; install it, or use \"run --fast --dump DIR\""))
	}
	simulated := &runnersim.Runner{Simulator: runnersim.Simulator{Fast: true, Latency: debugger.Latency}}
	defer simulated.Close()
	screen := terminal.New(job.Out, cmdline.Colored("auto", cmdline.IsTerminal(job.Out)))
	screen.FoldRepeats()
	job.Book = record.New(runHead(job.Suite, simulated, job.Seed), screen.Follow)
	err := simulated.Run(ctx, job)
	run := job.Book.Run()
	if !run.Over { // otherwise, the record has the error
		return nil, withExitCode(err)
	}
	screen.Summary(run)
	dumped, err := simulated.Dump(ctx, job, dir)
	if err != nil {
		return nil, err
	}
	if len(dumped.Cores) == 0 {
		return nil, errors.New("no process was running or had crashed; for files and system calls, use \"run --fast --dump DIR\"")
	}
	printDump(job.Out, dumped)
	core, err := chooseCore(ctx, job.Out, candidateCores(run, dumped))
	if err != nil {
		return nil, err
	}
	job.Say("opening the core of %s (%s); the dump is deleted when gdb exits", core.Peer, phrase.Clean(core.About))
	gdb := exec.Command("gdb", slices.Concat([]string{"-q"}, core.GDB)...) //nolint:gosec // the user asks for it
	gdb.Stdin, gdb.Stdout, gdb.Stderr = os.Stdin, os.Stdout, os.Stderr
	return gdb, nil
}
