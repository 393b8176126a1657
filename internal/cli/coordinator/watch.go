package coordinator

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"testing"
	"time"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/cli/cmdline"
	"peerlab.example/peerlab/internal/lib/sleep"
	"peerlab.example/peerlab/internal/runner"
	"peerlab.example/peerlab/internal/system/gobuild"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// This file implements --watch, which runs the suites again whenever a file changes. The user's
// applications are compiled into this program, so an edit of their source needs a new process. From
// the first such edit on, the original process only builds: it starts each new version as a child
// with the same arguments, and the child exits with exitEdited at the next edit.

const (
	// exitEdited is the exit code with which a child asks for a rebuild.
	exitEdited = 75
	// handoverEnv is the environment variable that tells a child the path of a file with its
	// handover, as JSON.
	handoverEnv = "WATCH_HANDOVER_OF_PEERLAB"
	// watchEvery is the shortest time between checks for changed files.
	watchEvery = 300 * time.Millisecond
	// stockProgram is the standard peerlab binary. It contains no code of the user, so there is no
	// warning if its source is missing.
	stockProgram = "peerlab.example/peerlab/cmd/peerlab"
)

// errEdited is returned when the source of this program has changed.
var errEdited error = cmdline.Exit{Code: exitEdited}

// handover is the state that the first process passes to each rebuilt version.
type handover struct {
	Source gobuild.Snapshot // the state of the source files just before the build
	UI     string           // --ui, with the port that browsers already use
	Parent int              // the PID of the original process; 0 in that process itself
}

// mustExit reports whether this version must exit: its source has changed, or the first process was
// killed.
func (h *handover) mustExit() bool {
	return h.Source.Changed() || h.Parent != 0 && h.Parent != os.Getppid()
}

// watchSuites runs the suites now and after each change, until a signal.
func watchSuites(ctx context.Context, std cmdline.Stdio, f *runFlags, apps []func() app.App, paths []string) error {
	h := handover{Source: gobuild.Snapshot{}}
	watch := func(ctx context.Context, s *session) error { return s.watch(ctx, paths, h.mustExit) }
	if file := os.Getenv(handoverEnv); file != "" {
		data, err := os.ReadFile(file)
		if err := cmp.Or(err, json.Unmarshal(data, &h), os.Unsetenv(handoverEnv)); err != nil {
			return fmt.Errorf("--watch: %w", err)
		}
		f.ui = h.UI
		return f.withSession(ctx, std, apps, watch)
	}
	builds, err := ownRebuilder(ctx)
	if err == nil {
		defer builds.Close()
		h.Source.Add(ctx, builds.Source)
	} else if gobuild.Self().Program != stockProgram {
		cmdline.NoticePrinter(std.Err)("--watch cannot rebuild this program: %v", err)
	}
	err = f.withSession(ctx, std, apps, watch)
	for errors.Is(err, errEdited) { // never if builds is nil: an empty h.Source does not change
		var next *exec.Cmd
		if next, err = f.nextVersion(ctx, std, builds); err == nil {
			childHasPrompt := f.interactive.wantsPrompt() && f.interactive.usesLineEditor()
			err = runInPlace(next, childHasPrompt)
		}
	}
	return err
}

// ownRebuilder returns a builder for new versions of this program.
func ownRebuilder(ctx context.Context) (*gobuild.Rebuilder, error) {
	if testing.Testing() { // one test binary may stand in for several programs
		return nil, errors.New("this program is a test binary")
	}
	return gobuild.Self().Rebuilder(ctx)
}

// watch runs the suites now and after each change of a file that they use, until ctx ends or isOver
// reports that this version must exit. It prints errors and continues.
func (s *session) watch(ctx context.Context, paths []string, isOver func() bool) error {
	// If the output is redirected into the project, each round would otherwise trigger the next.
	s.flags.Suites.Outputs = append(s.flags.Suites.Outputs, os.Stdout.Name(), os.Stderr.Name())
	for !isOver() {
		before := fileStamp(paths...)
		s.programs, s.watched = gobuild.Snapshot{}, nil
		err := s.runOnce(ctx, paths)
		changed := func() bool { return fileStamp(paths...) != before || s.changed() || isOver() }
		if !awaitChange(ctx, s.std, err, changed) {
			return cmdline.Interrupted(ctx)
		}
	}
	return errEdited
}

// watchPrograms records the state of the source files of the Go programs that the suites start, so
// that an edit triggers another run. That run builds them again.
func (s *session) watchPrograms(ctx context.Context, suites []*suite.Suite) {
	added := map[string]bool{}
	for _, testSuite := range suites {
		for _, path := range testSuite.Programs() {
			if added[path] || !runner.IsSource(testSuite, path) {
				continue
			}
			added[path] = true
			if source, err := gobuild.Find(ctx, path, testSuite.ProgramDir()); err == nil { // the run reports the error
				s.programs.Add(ctx, source)
			}
		}
	}
}

// changed reports whether a file has changed since the suites read it.
func (s *session) changed() bool {
	for file, old := range s.fileStamps {
		if fileStamp(file) != old {
			return true
		}
	}
	return s.programs.Changed() || slices.ContainsFunc(s.watched, (*suite.Suite).ProjectChanged)
}

// awaitChange prints the error of a round, and waits for a change. It returns false if ctx ends.
func awaitChange(ctx context.Context, std cmdline.Stdio, err error, changed func() bool) bool {
	if ctx.Err() != nil {
		return false
	}
	cmdline.PrintError(std.Err, err)
	_, _ = fmt.Fprintln(std.Out, "waiting for a file to change; stop with Ctrl-C")
	for began := time.Now(); !changed(); began = time.Now() {
		pause := max(watchEvery, 4*time.Since(began)) // so that a large project does not occupy a core
		if sleep.For(ctx, pause) != nil {
			return false
		}
	}
	return true
}

// nextVersion builds this program, and returns the command that continues the watch. After an error,
// it waits for the next edit.
func (f *runFlags) nextVersion(ctx context.Context, std cmdline.Stdio, builds *gobuild.Rebuilder) (*exec.Cmd, error) {
	ctx, stop := cmdline.UntilSignal(ctx, std.Out, nil, nil, false) // no logs or secrets to reload, no prompt
	defer stop()
	cmd := &exec.Cmd{Args: os.Args, Stdin: os.Stdin, Stdout: os.Stdout, Stderr: os.Stderr}
	for {
		cmdline.NoticePrinter(std.Err)("source changed; rebuilding")
		h := handover{Source: gobuild.Snapshot{}, UI: f.ui, Parent: os.Getpid()}
		h.Source.Add(ctx, builds.Source)
		err := builds.Build(ctx, func(file string) error {
			// Try the new binary first, so that a panic at its start does not end the watch.
			if _, err := commandsOf(ctx, file); err != nil {
				return err
			}
			cmd.Path, cmd.Env = file, append(os.Environ(), handoverEnv+"="+file+".json")
			data, err := json.Marshal(h)
			return cmp.Or(err, os.WriteFile(file+".json", data, 0o600))
		})
		if err == nil && ctx.Err() == nil {
			return cmd, nil
		}
		// No suite has run, so an old pass must not stay in the result files.
		if !awaitChange(ctx, std, errors.Join(err, f.clearVerdicts()), h.Source.Changed) {
			return nil, cmp.Or(cmdline.Interrupted(ctx), ctx.Err())
		}
	}
}

// runInPlace runs a command, forwards signals to it, and returns its exit code as an error. If the
// command has a prompt, Ctrl-C is not forwarded: it also comes from the terminal, and would act
// twice.
func runInPlace(cmd *exec.Cmd, prompt bool) error {
	signals, exited := make(chan os.Signal, 1), make(chan error)
	for _, s := range cmdline.StopSignals {
		if !signal.Ignored(s) {
			signal.Notify(signals, s)
		}
	}
	defer signal.Stop(signals)
	if err := cmd.Start(); err != nil {
		return err
	}
	go func() { exited <- cmd.Wait() }()
	for {
		select {
		case s := <-signals:
			if s != os.Interrupt || !prompt {
				_ = cmd.Process.Signal(s) // it may have exited
			}
		case err := <-exited:
			if code := cmd.ProcessState.ExitCode(); code > 0 {
				return cmdline.Exit{Code: code}
			}
			return err
		}
	}
}
