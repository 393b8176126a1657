package console

import (
	"fmt"
	"io"
	"os"
	"sync"
	"sync/atomic"
	"time"

	xterm "golang.org/x/term"

	"peerlab.example/peerlab/internal/lib/linewriter"
	"peerlab.example/peerlab/internal/lib/phrase"
)

// Terminal is a live prompt. Its methods may be called from any goroutine.
type Terminal interface {
	// Line shows a line above the prompt, in the order of the calls. The line has no control
	// characters except the colours of the log, and "\n" where it continues on another row. If
	// lines arrive faster than the terminal can show them, Line blocks if wait is set, and
	// otherwise drops and counts the line.
	Line(line string, wait bool)
	// Size returns the size of the window in characters.
	Size() (rows, cols int)
	// Clear empties the window.
	Clear()
	// Block shows lines at the bottom of the screen while a command runs, in place of the previous
	// block. The block is cut to the size of the window, and Line writes above it. Block(nil) leaves
	// the last block where it is, and later lines go below it.
	Block(lines []string)
	// Pause holds back all lines until resume is called, while another program, such as a pager,
	// uses the terminal.
	Pause() (resume func())
}

// Output collects everything that a user reads, line by line, so that no line interrupts another.
// On a terminal, lines are wrapped between words. Its methods may be called from any goroutine.
type Output struct {
	out, err    io.Writer // written with mu held, so that lines stay whole
	outTerminal bool      // whether a person reads standard output
	errTerminal bool

	resultsOnly atomic.Bool // whether standard output has only results, because a program reads it
	times       atomic.Bool // whether Show puts the time before each line
	muted       atomic.Bool
	unseen      atomic.Int64 // lines dropped since Mute

	mu       sync.Mutex
	terminal Terminal // guarded by mu; nil when there is no live prompt
}

// NewOutput returns an Output that writes to standard output and standard error.
func NewOutput(out, err io.Writer) *Output {
	return &Output{out: out, err: err, outTerminal: isTerminal(out), errTerminal: isTerminal(err)}
}

func isTerminal(w io.Writer) bool {
	file, ok := w.(*os.File)
	return ok && xterm.IsTerminal(int(file.Fd()))
}

// terminalWidth returns the columns of a terminal, or 0 if w is not a terminal.
func terminalWidth(w io.Writer) int {
	if !isTerminal(w) {
		return 0
	}
	cols, _, _ := xterm.GetSize(int(w.(*os.File).Fd())) // -1 after an error
	return max(cols, 0)
}

// Attach sends all lines to a live prompt from now on. Attach(nil) sends them to the standard
// streams again.
func (o *Output) Attach(t Terminal) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.terminal = t
}

// Terminal returns the live prompt, or nil.
func (o *Output) Terminal() Terminal {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.terminal
}

// Muted reports whether Println drops its lines, and how many it has dropped.
func (o *Output) Muted() (on bool, unseen int64) { return o.muted.Load(), o.unseen.Load() }

// Mute makes Println drop its lines until Mute(false). It returns how many lines were dropped
// since the last call.
func (o *Output) Mute(on bool) (unseen int64) {
	o.muted.Store(on)
	return o.unseen.Swap(0)
}

// Show passes a line from an application to Println. If the user wants timestamps, it adds the
// time.
func (o *Output) Show(line string) {
	if o.times.Load() {
		line = time.Now().Format(time.TimeOnly) + " " + line
	}
	o.Println(line)
}

// Println shows a line that is not the output of a command, such as a message, unless the output is
// muted. It removes control characters. If a program reads standard output, the line goes to
// standard error. Println does not wait for a slow prompt.
func (o *Output) Println(line string) {
	switch line = phrase.Clean(line); {
	case o.muted.Load():
		o.unseen.Add(1)
	case o.Terminal() == nil && (o.resultsOnly.Load() || !o.outTerminal):
		o.note(line, false)
	default:
		o.result(line, false)
	}
}

// Aside returns a writer that passes each line to Println.
func (o *Output) Aside() *linewriter.Writer { return newLineWriter(o.Println) }

// Command returns a writer to standard output for one command. It shows lines when they are
// complete; Flush shows the rest. Several goroutines may use it.
func (o *Output) Command() *linewriter.Writer {
	return newLineWriter(func(line string) { o.result(phrase.Clean(line), true) })
}

// Notes returns a writer to standard error for text that is not a result.
func (o *Output) Notes() *linewriter.Writer {
	return newLineWriter(func(line string) { o.note(phrase.Clean(line), true) })
}

// Log returns a writer to standard error for the log. On a terminal, its lines keep colours and
// lose all other control characters. Elsewhere they stay unchanged.
func (o *Output) Log() io.Writer {
	return newLineWriter(func(line string) {
		if o.errTerminal {
			line = cleanKeepingColor(line)
		}
		o.note(line, false)
	})
}

// ask writes a prompt to standard error, so that standard output has only results.
func (o *Output) ask(prompt string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	_, _ = io.WriteString(o.err, phrase.Clean(prompt)) // reading fails too if the terminal is gone
}

// result writes a line to standard output. wait says whether to wait for a slow prompt, or to drop
// the line.
func (o *Output) result(line string, wait bool) {
	if !o.resultsOnly.Load() {
		line = Wrap(line, terminalWidth(o.out))
	}
	o.print(o.out, true, line, wait)
}

// note is like result, for standard error.
func (o *Output) note(line string, wait bool) {
	o.print(o.err, o.outTerminal && o.errTerminal, Wrap(line, terminalWidth(o.err)), wait)
}

// print writes a line to a stream, or above the live prompt if both use the same terminal.
func (o *Output) print(stream io.Writer, sameTerminal bool, line string, wait bool) {
	o.mu.Lock()
	t := o.terminal
	if t == nil || !sameTerminal {
		fmt.Fprintln(stream, line) // package cli reports failed writes
		t = nil
	}
	o.mu.Unlock()
	if t != nil {
		t.Line(line, wait)
	}
}
