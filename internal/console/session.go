package console

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/lib/linewriter"
	"peerlab.example/peerlab/internal/lib/phrase"
)

// Engine runs single commands for a Session. Several goroutines may use it at once. A
// command.Executor is the Engine of the peer in this process.
type Engine interface {
	// ExecuteAs runs one command. It writes progress to env.Out and the result to r.To. It returns
	// soon after ctx has ended.
	ExecuteAs(ctx context.Context, line string, env *app.Env, r command.Rendering) command.Outcome
	// Complete offers words for the cursor, a byte offset in line. An offer replaces the text from
	// start on.
	Complete(ctx context.Context, line string, cursor int) (offers []app.Suggestion, start int)
	// Commands returns the commands that the engine can run.
	Commands() *command.Table
}

// Language replaces the console's commands with another language, for a prompt that is not a
// peer's.
type Language interface {
	// Execute runs typed text, and writes its output to out.
	Execute(ctx context.Context, text string, out io.Writer) command.Outcome
	Complete(ctx context.Context, line string, cursor int) (offers []app.Suggestion, start int)
	// Unfinished reports whether the text continues in the next line.
	Unfinished(text string) bool
	// Lacks reports whether an argument is missing at the end of the text.
	Lacks(text string) bool
}

// SessionConfig configures a Session.
type SessionConfig struct {
	Engine Engine
	// Language may be nil. If it is set, lines are not commands of a console, and there is no Engine.
	Language Language
	Output   *Output
	// Events are shown by "events on". It may be nil.
	Events EventSource
	// Interactive is set when a person types at a terminal. Long results then go through a pager.
	Interactive bool
	// KeepGoing lets scripts continue after a failed line.
	KeepGoing bool
}

// Session is one console. It has the settings of its user (variables, aliases, the format of
// results) and runs commands with an Engine. A line is
//
//	COMMAND [> FILE | >> FILE | "|" SHELL COMMAND]
//	NAME = COMMAND, or NAME = VALUE
//
// where $NAME and ${NAME} are variables, and the first word may be an alias. Any goroutine may call
// the methods of a Session.
type Session struct {
	SessionConfig
	// History has the lines typed at the prompt. It is nil without a prompt.
	History *History

	feed eventFeed // started by "events on"
	// shown receives what the applications of a remote peer print with Peer.Show.
	shown eventFeed
	// talk holds the name of the command that gets each typed line, as in a chat, or "".
	talk atomic.Value

	mu      sync.Mutex
	vars    map[string]command.Variable // guarded by mu, like all below
	aliases map[string]string           // immutable; each change stores a new map
	// options has the current value of each option, such as "output".
	options map[string]string
}

// NewSession makes a console. Close ends it.
func NewSession(cfg SessionConfig) *Session {
	cfg.Output.times.Store(cfg.Interactive)
	options := map[string]string{
		"output":     string(command.FormatTable),
		"timing":     "off",
		"pager":      onOrOff(cfg.Interactive),
		"timestamps": onOrOff(cfg.Interactive),
	}
	return &Session{SessionConfig: cfg, vars: map[string]command.Variable{}, aliases: map[string]string{}, options: options}
}

// Close ends the background work of the session, and waits for it.
func (s *Session) Close() {
	s.feed.stop()
	s.shown.stop()
}

// executeOne parses and runs a single command or assignment.
func (s *Session) executeOne(ctx context.Context, line string, out io.Writer) command.Outcome {
	st, err := s.parseAliased(line)
	if err != nil || st == nil {
		return command.Outcome{Err: err}
	}
	start := time.Now()
	o := s.run(ctx, st, out)
	if s.Option("timing") == "on" {
		s.printNote(out, "took "+phrase.Duration(time.Since(start)))
	}
	return o
}

// printNote prints a message of the console itself. It goes where progress goes, but always to
// standard error if standard output is not a terminal.
func (s *Session) printNote(out io.Writer, text string) {
	w := s.notes(out)
	if !s.Output.outTerminal {
		w = s.Output.Notes()
	}
	fmt.Fprintln(w, text)
}

// notes returns the writer for the progress of commands. It is out if results are tables, and
// standard error if they have a format for programs, such as JSON.
func (s *Session) notes(out io.Writer) io.Writer {
	if s.Format() == command.FormatTable {
		return out
	}
	return s.Output.Notes()
}

// prompt returns the live prompt, or nil if out captures the output, for example for watch.
func (s *Session) prompt(out io.Writer) Terminal {
	if _, isScreen := out.(*linewriter.Writer); isScreen && s.Interactive {
		return s.Output.Terminal()
	}
	return nil
}

// commandFrame has the session of a running command, and says where the output of the command goes.
// It is stored in the context of the command.
type commandFrame struct {
	session    *Session
	scripts    int               // how many scripts run this command, one inside the other
	redirected bool              // whether the results go somewhere else than to the screen
	out        io.Writer         // takes progress and texts for people
	results    io.Writer         // takes the results of nested commands; the same as out if people read them
	rendering  command.Rendering // how to write the result of the command itself
}

// execute runs a command in this frame.
func (f *commandFrame) execute(ctx context.Context, line string) command.Outcome {
	env := &app.Env{Out: f.out}
	// Talk starts a conversation or code mode. Scripts may start only the latter.
	if f.session.Interactive || f.session.takesCode(strings.TrimSpace(line)) {
		env.Talk = f.talk
	}
	return f.session.Engine.ExecuteAs(context.WithValue(ctx, frameKey{}, f), line, env, f.rendering)
}

type frameKey struct{}

// frameOf returns the frame of a command, or nil if it runs without a console.
func frameOf(ctx context.Context) *commandFrame {
	f, _ := ctx.Value(frameKey{}).(*commandFrame)
	return f
}

// run runs a statement, and delivers its result to the screen, a variable, a file or a pipe. out is
// the screen, or whatever captures it.
func (s *Session) run(ctx context.Context, st *statement, out io.Writer) command.Outcome {
	// A statement without a command is NAME = VALUE.
	if st.line == "" {
		if st.meantCommand != "" {
			s.printNote(out, fmt.Sprintf("%s is now the text %q; did you mean the command %q?", st.target.what, st.value.Text, st.meantCommand))
		}
		return command.Outcome{Err: s.setVariable(st.target.what, st.value)}
	}
	notes := s.notes(out)
	defer flush(notes)
	var result, progress resultBuffer
	f := &commandFrame{session: s, out: notes, results: out, rendering: command.Rendering{Format: s.Format(), To: &result}}
	if outer := frameOf(ctx); outer != nil { // a line of a script
		f.scripts, f.redirected = outer.scripts+1, outer.redirected
		if f.redirected {
			f.rendering.Format = outer.rendering.Format
		}
	}
	f.rendering.Format = st.target.format(f.rendering.Format)
	if st.target.kind != toScreen {
		f.redirected, f.out, f.results = true, &progress, &result
	}
	if !f.redirected {
		f.rendering.Width = terminalWidth(s.Output.out)
	}
	o := f.execute(ctx, st.line)
	if usage, ok := errors.AsType[*command.UsageError](o.Err); ok {
		usage.Col = st.column(usage.Col)
		explainMissingBlanks(usage, st.line)
	}
	resultText, progressText := result.close(), progress.close()
	// For a command without a result, such as shell, redirect what it has printed instead.
	if len(resultText) == 0 && o.Err == nil {
		resultText, progressText = progressText, nil
	}
	_, err := notes.Write(progressText)
	if o.Err == nil && !f.redirected && s.page(ctx, string(resultText), s.prompt(out)) {
		return o
	}
	if o.Err == nil || st.target.kind == toScreen {
		err = cmp.Or(err, s.deliver(ctx, st.target, resultText, o.Unshown.Exact, out))
	}
	o.Err = cmp.Or(o.Err, err)
	return o
}

// explainMissingBlanks rewrites an error that is about a word such as list|grep, to say that a | or
// > needs blanks around it.
func explainMissingBlanks(usage *command.UsageError, line string) {
	for word := range strings.FieldsSeq(line) {
		sign := strings.IndexAny(word, "|>")
		touchesText := sign >= 0 && strings.Trim(word, "|>") != ""
		if touchesText && usage.Cause == nil && strings.Contains(usage.Msg, word) {
			*usage = command.UsageError{Col: usage.Col, Msg: fmt.Sprintf("put blanks around the %c in %q", word[sign], word)}
		}
	}
}

// Format returns the format of results.
func (s *Session) Format() command.Format { return command.Format(s.Option("output")) }

var onOff = []string{"on", "off"}

func onOrOff(on bool) string {
	if on {
		return "on"
	}
	return "off"
}

// optionValues maps the options of a session to their possible values.
var optionValues = map[string][]string{"output": command.Formats(), "timing": onOff, "pager": onOff, "timestamps": onOff}

// SetOption changes an option of the session.
func (s *Session) SetOption(name, value string) error {
	values, ok := optionValues[name]
	if !ok {
		return fmt.Errorf("option %w", phrase.OneOf(name, slices.Sorted(maps.Keys(optionValues))))
	}
	if err := phrase.OneOf(value, values); err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.options[name] = value
	s.Output.resultsOnly.Store(s.options["output"] != string(command.FormatTable))
	s.Output.times.Store(s.options["timestamps"] == "on")
	return nil
}

// Option returns the value of an option, or "" if there is no such option.
func (s *Session) Option(name string) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.options[name]
}
