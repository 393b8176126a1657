package prompt

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/console"
	"peerlab.example/peerlab/internal/console/term"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/lib/sleep"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/testcoord/interp"
	"peerlab.example/peerlab/internal/testcoord/lab"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// lineRunner executes the lines of a prompt, either on live peers or in the replay of a simulated
// run.
type lineRunner interface {
	// Run runs a line or a block of the suite language, and reports whether it passed. If the text has
	// mistakes, nothing runs, and the error is of type suite.Errors.
	Run(ctx context.Context, text string) (passed bool, err error)
	// Record returns what has happened so far. Its duration is the current time.
	Record() *record.Run
	// Waiting returns what the running line waits for.
	Waiting() []string
	// Close waits for lines in the background, and reports whether they passed. If interrupt is
	// set, it interrupts them.
	Close(interrupt bool) bool
}

// Config says how a prompt talks to its user.
type Config struct {
	Out, Err io.Writer
	// Editor is set if a person types at the terminal of this process, with completion and history.
	Editor, Color bool
	// Lines delivers the input if Editor is not set. Typed is set if these lines come from a
	// terminal, which has already echoed them.
	Lines <-chan string
	Typed bool
	// ReadError returns why Lines was closed before the end of the input, or nil. It may be nil.
	ReadError func() error
	// JSON makes the prompt write a JSON object for each line and each notice.
	JSON bool
	// Echo shows the steps of the suite, which run before the prompt opens.
	Echo bool
	// Stepping is set for --step, which opens the prompt before each step of a suite.
	Stepping bool
	// ConsoleFlags are the flags that the console of a peer needs.
	ConsoleFlags []string
	// Offers completes a command at the peer with this address. It may be nil.
	Offers func(ctx context.Context, addr, line string) (offers []app.Suggestion, start int)
	// WriteFile writes the suites of the builtin "save".
	WriteFile func(path string, content []byte) error
	// Program rebuilds this program for "reload". It may be nil.
	Program Program
}

// Prompt reads lines from a person or a program, runs them, and shows their results. Between lines,
// it shows notices about what the peers do.
type Prompt struct {
	cfg    Config
	job    *lab.Job
	suite  *suite.Suite // the names and commands that lines can use
	runner lineRunner
	// peers controls the live peers. It is nil before Attach, and in a replay.
	peers *interp.Coordinator
	// name begins the prompt text, as in "lab> ".
	name     string
	builtins map[string]builtin // by name
	out      *console.Output    // nil without Config.Editor
	last     string             // the builtin that closed the prompt; endOfInput after the last line

	// codeMode is the prefix that each typed line gets while the user types code for one command,
	// such as "alice eval". It is empty otherwise.
	codeMode string

	saved   []string    // the files that save wrote
	history []savedLine // the lines that have run
	tracker runTracker  // what the peers have observed so far

	// commands has the console commands of each peer process that was started so far, in the order
	// of record.Run.Lives. They can differ after "reload" has rebuilt the program.
	commands []*command.Table

	faults    atomic.Pointer[[]string] // the active faults; never nil once readLoop reads lines
	anyFailed atomic.Bool              // whether a line has failed, or a peer has crashed

	mu           sync.Mutex   // guards the fields below
	open         bool         // whether the prompt reads lines and shows notices
	echo         bool         // whether to show each step before its result
	closedByUser bool         // whether the user has ended the lab
	result       *lineResult  // the result of the running line; nil between lines
	failure      *record.Step // the latest failed step
	notices      noticeQueue
}

// endOfInput is what package term passes to Execute for Ctrl-D.
const endOfInput = "/quit"

// builtin is a command of the prompt itself, such as "save". It is not part of the suite language.
type builtin struct {
	summary   string
	usage     string // the text that can follow, for help
	takesArgs bool   // whether text can follow
	// argsOptional is set if the arguments are optional, and begin with peers or a flag. A peer or
	// a variable may have the same name as such a builtin, so the arguments decide which is meant:
	// "logs alice" is the builtin, but "logs = 1" is not.
	argsOptional bool
	// yieldsToPeer is set if a peer or group with this name wins whenever the line is a valid
	// command for it.
	yieldsToPeer bool
	// forms give the syntax of the arguments for completion, such as "[WHO] KIND".
	forms []string
	// run returns the output. It is nil if the builtin closes the prompt.
	run func(p *Prompt, ctx context.Context, text string) (string, error)
}

// New returns a prompt for the peers of a job. It starts nothing.
func New(cfg Config, job *lab.Job) *Prompt {
	p := &Prompt{cfg: cfg, job: job, suite: job.Suite, name: "lab", builtins: commonBuiltins(), echo: cfg.Echo}
	p.builtins["reload"] = reloadBuiltin(cfg.Program != nil)
	if cfg.Editor {
		p.out = console.NewOutput(cfg.Out, cfg.Err)
	}
	if cfg.Stepping {
		p.addStepBuiltins()
	}
	return p
}

// hasEditor reports whether the prompt uses the line editor.
func (p *Prompt) hasEditor() bool { return p.out != nil }

// Failed reports whether a line has failed or a peer has crashed. With the line editor it is always
// false, because the user has seen the failure.
func (p *Prompt) Failed() bool { return p.anyFailed.Load() && !p.hasEditor() }

// Close interrupts the lines that run in the background, and waits for them.
func (p *Prompt) Close() {
	if p.runner != nil {
		p.runner.Close(true)
	}
}

// readLoop runs lines until one of them closes the prompt, or the input ends. It returns that last
// line.
func (p *Prompt) readLoop(ctx context.Context) (last string, err error) {
	p.mu.Lock()
	p.open, p.notices.items = true, nil
	p.mu.Unlock()
	p.tracker.mark(p.runner.Record()) // "save" considers only what the peers observe from now on
	p.refreshFaults()
	p.refreshCommands(ctx)
	defer func() {
		if !p.cfg.Stepping {
			// At the end of piped input, wait for lines in the background. Otherwise, interrupt
			// them.
			pipedInputEnded := !p.hasEditor() && p.last == endOfInput
			p.runner.Close(!pipedInputEnded)
		}
		p.mu.Lock()
		defer p.mu.Unlock()
		p.flushNotices(0) // all of them, however recent
		p.open = false
	}()
	defer sleep.Repeat(ctx, noticeBatchDelay, func(context.Context) {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.flushNotices(noticeBatchDelay)
	})()
	p.last = endOfInput
	if p.hasEditor() {
		s := console.NewSession(console.SessionConfig{Output: p.out, Language: p, Interactive: true})
		defer s.Close()
		s.History = console.NewHistory("")
		err = term.Run(ctx, s, p.promptText, p.cfg.Color)
		return p.last, err
	}
	err = p.readPlainInput(ctx)
	return p.last, err
}

// promptText returns the text that precedes the user's input, and whether a fault is active.
func (p *Prompt) promptText() (text string, alarm bool) {
	n := len(*p.faults.Load())
	if p.codeMode != "" {
		return p.codeMode + "> ", n > 0
	}
	if n == 0 {
		return p.name + "> ", false
	}
	return fmt.Sprintf("%s (%s)> ", p.name, phrase.Counted(n, "fault")), true
}

// Unfinished reports whether text needs more lines, because it has an open block. It implements
// console.Language.
func (p *Prompt) Unfinished(text string) bool { return p.codeMode == "" && p.suite.Unfinished(text) }

// Lacks reports whether a line still lacks a required argument. It implements console.Language.
func (p *Prompt) Lacks(text string) bool {
	if cmd, _, isBuiltin := p.lookupBuiltin(text); isBuiltin {
		return cmd.takesArgs && !cmd.argsOptional && !strings.Contains(text, " ")
	}
	return p.codeMode == "" && p.suite.IsIncomplete(p.suite.WithLab(text))
}

// Execute runs a typed line or block, which is a builtin or belongs to the suite language, and
// prints its result. It implements console.Language.
func (p *Prompt) Execute(ctx context.Context, text string, _ io.Writer) (o command.Outcome) {
	typed := p.applyCodeMode(strings.TrimSpace(text))
	text, shellPipe := p.cutPipe(p.suite.WithLab(typed)) // "kill bob" becomes "lab kill bob"
	cmd, rest, isBuiltin := p.lookupBuiltin(text)
	switch {
	case text == endOfInput || isBuiltin && cmd.run == nil:
		p.last = text
		return command.Outcome{Quit: true}
	case text == "" || strings.HasPrefix(text, "#"):
		return o
	}
	p.mu.Lock()
	p.result = &lineResult{Line: typed, pipe: shellPipe, hasCode: p.suite.Syntax().HasCode(text)}
	p.echo = strings.Contains(text, "\n") // in a block, show which step each result belongs to
	p.mu.Unlock()
	passed, err, output := false, error(nil), ""
	if isBuiltin {
		output, err = cmd.run(p, ctx, rest)
		passed = err == nil
	} else {
		// Note what the peers have observed since the previous line. A suite that "save" writes
		// must wait for the same before it runs this line.
		expectations := p.tracker.expectationsSinceMark(p.runner.Record(), text)
		if passed, err = p.run(ctx, text); err == nil && (passed || ctx.Err() == nil) {
			p.addResultToHistory(text, passed, expectations)
		}
		if passed {
			output = p.hint(text)
		}
	}
	if passed && shellPipe != nil {
		output, err = p.runPipe(ctx, shellPipe, output)
		passed = err == nil
	}
	p.refreshFaults()
	p.refreshCommands(ctx)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.flushNotices(0)
	if output != "" {
		p.print(strings.Split(strings.TrimRight(output, "\n"), "\n")...)
	}
	if err != nil {
		p.printError(err)
	}
	p.result.OK = passed
	if p.cfg.JSON {
		p.writeJSON(p.result)
	}
	p.result = nil
	if !passed {
		p.anyFailed.Store(true)
	}
	_, aborted := errors.AsType[*sim.AbortError](err)
	return command.Outcome{Err: ctx.Err(), Quit: aborted}
}

// run runs a line of the suite language. After a while, it shows for whom the line waits.
func (p *Prompt) run(ctx context.Context, text string) (passed bool, err error) {
	if p.hasEditor() {
		t, began, shown := p.out.Terminal(), time.Now(), false
		stop := sleep.Repeat(ctx, 200*time.Millisecond, func(context.Context) {
			if took := time.Since(began); took > 500*time.Millisecond {
				t.Block([]string{fmt.Sprintf("  %.1fs  waiting for %s; Ctrl-C stops this line",
					took.Seconds(), phrase.JoinFirst(p.runner.Waiting(), 3, ", "))})
				shown = true
			}
		})
		defer func() {
			stop()
			if shown {
				t.Block([]string{}) // erases the status line
			}
		}()
	}
	return p.runner.Run(ctx, text)
}
