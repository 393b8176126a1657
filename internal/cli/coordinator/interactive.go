package coordinator

import (
	"context"
	"os"
	"os/signal"
	"sync/atomic"

	"peerlab.example/peerlab/internal/cli/cmdline"
	"peerlab.example/peerlab/internal/cli/prompt"
	"peerlab.example/peerlab/internal/console/term"
	"peerlab.example/peerlab/internal/lib/sleep"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/lab"
	"peerlab.example/peerlab/internal/testcoord/program"
)

// interactiveMode holds the state of --keep, --step and "peerlab lab", which open a prompt for the
// peers of a run.
type interactiveMode struct {
	// keep opens the prompt after a failure, step opens it before each step, and lab opens it after
	// the last step.
	keep, step, lab bool
	json            bool // whether --output json is set

	promptOpen atomic.Bool   // whether a prompt with the line editor is open, which handles Ctrl-C
	keptPeers  atomic.Bool   // whether --keep has opened a prompt after a failure
	cancelRuns func()        // ends all runs
	lines      <-chan string // standard input; nil until a prompt without a line editor opens

	readError func() error // returns the error that closed the channel lines, if any
}

// flag returns the flag or command that asked for a prompt, or "" if there is none.
func (m *interactiveMode) flag() string {
	switch {
	case m.keep:
		return "--keep"
	case m.step:
		return "--step"
	case m.lab:
		return "lab"
	}
	return ""
}

func (m *interactiveMode) wantsPrompt() bool { return m.flag() != "" }

// usesLineEditor reports whether a person types at a terminal, so that the prompt can use the line
// editor.
func (m *interactiveMode) usesLineEditor() bool { return term.Available() && !m.json }

// endOnInterrupt ends all runs at the first Ctrl-C outside prompts, until stop is called.
func (m *interactiveMode) endOnInterrupt(ctx context.Context) (stop func()) {
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, os.Interrupt)
	return sleep.Background(ctx, func(ctx context.Context) {
		defer signal.Stop(signals)
		for {
			select {
			case <-signals:
				if !m.promptOpen.Load() {
					m.cancelRuns()
					return
				}
			case <-ctx.Done():
				return
			}
		}
	})
}

// promptConfig returns the settings for a prompt on these streams.
func (s *session) promptConfig(std cmdline.Stdio) prompt.Config {
	m := &s.flags.interactive
	// Without the line editor, --keep reads no input, and only waits for Ctrl-C.
	if !m.usesLineEditor() && m.lines == nil && !m.keep {
		m.lines, m.readError = prompt.ReadLines(std.In)
	}
	return prompt.Config{
		Out: std.Out, Err: std.Err, Editor: m.usesLineEditor(), Color: cmdline.Colored("auto", true),
		Lines: m.lines, ReadError: m.readError, Typed: cmdline.IsTerminal(std.In), JSON: m.json, Stepping: m.step,
		ConsoleFlags: program.SecurityArgs(s.flags.Secrets), WriteFile: cmdline.ReplaceFile,
		Offers: s.askCompletions,
	}
}

// newJobPrompt returns the prompt for --keep and --step, and sets the hooks of the job that open
// it.
func (s *session) newJobPrompt(job *lab.Job) *prompt.Prompt {
	m, cfg := &s.flags.interactive, s.promptConfig(s.std)
	p := prompt.New(cfg, job)
	// takeTerminal hides the status line while the prompt is open. end shows it again.
	takeTerminal := func() (end func()) {
		m.promptOpen.Store(cfg.Editor)
		resume := s.display.pause()
		return func() {
			resume()
			m.promptOpen.Store(false)
		}
	}
	if m.keep {
		// Keep runs after the steps. If it returns true, an interruption counts as a normal end.
		job.Keep = func(ctx context.Context) (kept bool) {
			if job.Book.Run().OK() {
				return false
			}
			m.keptPeers.Store(true)
			defer takeTerminal()()
			p.OpenAfterFailure(ctx)
			return true
		}
	}
	if m.step {
		choice := prompt.Next
		job.Before = func(ctx context.Context, next record.Step) (err error) {
			if choice == prompt.Continue {
				return nil
			}
			defer takeTerminal()()
			if choice, err = p.Step(ctx, next); choice == prompt.Quit {
				m.cancelRuns()
				return context.Cause(ctx)
			}
			return err
		}
	}
	return p
}
