package coordinator

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"strings"
	"sync/atomic"

	"peerlab.example/peerlab/internal/cli/cmdline"
	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/console"
	"peerlab.example/peerlab/internal/console/term"
	"peerlab.example/peerlab/internal/testcoord/program"
	"peerlab.example/peerlab/internal/testcoord/record"
	"peerlab.example/peerlab/internal/testcoord/runner"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// handsOn has the flags with which users get a prompt for the peers of a run.
type handsOn struct {
	keep, step, lab bool
	json            bool // whether a program reads the output

	busy  atomic.Bool   // whether a prompt is open, which handles Ctrl-C itself
	kept  atomic.Bool   // whether any run kept its peers
	end   func()        // ends all runs
	lines <-chan string // of standard input; nil before the first prompt without a terminal
}

// flag returns the flag or the command that the user gave, or "".
func (h *handsOn) flag() string {
	switch {
	case h.keep:
		return "--keep"
	case h.step:
		return "--step"
	case h.lab:
		return "lab"
	}
	return ""
}

// typed reports whether a person types the lines at a terminal.
func (h *handsOn) typed() bool { return term.Available() && !h.json }

// endOnInterrupt ends all runs at the first Ctrl-C outside prompts, until stop is called.
func (h *handsOn) endOnInterrupt(ctx context.Context) (stop func()) {
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, os.Interrupt)
	return cmdline.Background(ctx, func(ctx context.Context) {
		defer signal.Stop(signals)
		for {
			select {
			case <-signals:
				if !h.busy.Load() {
					h.end()
					return
				}
			case <-ctx.Done():
				return
			}
		}
	})
}

// prompt returns a prompt for the peers of a job. It works once join was called.
func (s *session) prompt(name string, job *runner.Job) *prompt {
	h := &s.flags.hands
	p := &prompt{name: name, words: commonWords(), suite: job.Suite, runner: s.flags.name, std: s.std, json: h.json}
	if h.typed() {
		p.out = console.NewOutput(s.std.Out, s.std.Err)
	} else if h.lines == nil && !h.keep {
		h.lines = readLines(s.std.In)
	}
	p.lines = h.lines
	return p
}

// join connects the prompt with a run. tell receives the steps of its lines.
func (p *prompt) join(c *suite.Coordinator, bootstrap string, job *runner.Job, tell func(record.Change)) {
	p.place = c.Live(tell)
	p.words["peers"] = word{about: "shows how to open a console of its own for each peer", run: func(*prompt, context.Context, string) (string, error) {
		return consoles(job, c) + "  bootstrap  " + bootstrap, nil
	}}
}

// byHand returns the prompt of a job for --keep and --step.
func (s *session) byHand(job *runner.Job) *prompt {
	h := &s.flags.hands
	p := s.prompt("lab", job)
	begin := func() (end func()) {
		h.busy.Store(p.out != nil)
		resume := s.audience.pause()
		return func() {
			resume()
			h.busy.Store(false)
		}
	}
	if h.keep {
		job.Keep = func(ctx context.Context) bool {
			if job.Book.Run().OK() {
				return false
			}
			h.kept.Store(true)
			defer begin()()
			until := "Ctrl-C"
			if p.out != nil {
				until = "Ctrl-D"
			}
			peers, _ := p.words["peers"].run(p, ctx, "")
			_, _ = fmt.Fprintf(s.std.Out, "\nthe peers keep running until %s, and cleanup waits\n%s\n", until, peers)
			if p.out == nil {
				<-ctx.Done()
			} else {
				_, _ = p.take(ctx) // the interruption is a normal end
			}
			return true
		}
	}
	if h.step {
		p.name, p.again = "step", true
		delete(p.words, "save")
		for _, w := range []string{"", "n", "c", "q"} {
			p.words[w] = word{}
		}
		p.words["next"], p.words["continue"] = word{about: "runs this step, like Enter"}, word{about: "runs all remaining steps without pauses"}
		free := false // whether to run the remaining steps without pauses
		job.Before = func(ctx context.Context, next record.Step) error {
			if free {
				return nil
			}
			defer begin()()
			place := strings.TrimPrefix(fmt.Sprintf("%s:%d", command.Clean(next.File), next.Line), ":")
			_, _ = fmt.Fprintf(s.std.Out, "next %12s  %s\n", place, command.Clean(next.Text))
			last, err := p.take(ctx)
			switch last {
			case "continue", "c", endOfInput:
				free = true
			case "quit", "exit", "q":
				h.end()
				return context.Cause(ctx)
			}
			return err
		}
	}
	return p
}

// consoles lists the peers with the commands that open their consoles.
func consoles(job *runner.Job, c *suite.Coordinator) string {
	var b strings.Builder
	for _, name := range job.Suite.Peers {
		addr, status := c.Where(name)
		open := []string{cmdline.Program(), "console", command.Clean(addr)}
		state := command.ShellWords(append(open, program.SecurityArgs(job.Secrets)...)...)
		switch {
		case !status.Up:
			state = command.Clean(status.Why)
		case status.Frozen:
			state = "is frozen, and does not answer: " + state
		}
		fmt.Fprintf(&b, "  %-9s  %s\n", name, state) // as wide as "bootstrap"
	}
	return b.String()
}
