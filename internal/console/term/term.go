//go:build linux || darwin || freebsd || netbsd || openbsd

package term

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"strings"
	"sync"
	"syscall"
	"time"

	xterm "golang.org/x/term"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/console"
	"peerlab.example/peerlab/internal/lib/phrase"
)

// Available reports whether Run can work: standard input and output must be a terminal that
// supports it. If not, use Session.RunScript.
func Available() bool {
	if os.Getenv("TERM") == "dumb" || !xterm.IsTerminal(int(os.Stdin.Fd())) || !xterm.IsTerminal(int(os.Stdout.Fd())) {
		return false
	}
	tty, err := openTTY()
	if err != nil {
		return false
	}
	return tty.Close() == nil
}

// InBackground reports whether file is a terminal that belongs to another job, so that a plain read
// from it would not work. It returns false if Run is available, because Run waits until this
// process is in the foreground.
func InBackground(file *os.File) bool {
	t := &tty{File: file, fd: int(file.Fd())}
	return !Available() && xterm.IsTerminal(t.fd) && !t.foreground()
}

// KeepRunning makes this process ignore the signals with which a terminal stops a job, such as
// SIGTSTP (Ctrl-Z), because the other members would report a stopped peer as lost. Programs that
// this process starts ignore these signals too.
func KeepRunning() { signal.Ignore(syscall.SIGTSTP, syscall.SIGTTIN, syscall.SIGTTOU) }

// Run reads lines at a prompt and runs them, until quit or Ctrl-D on an empty line. When ctx ends,
// Run returns its cause. Run restores the terminal, even after a crash. SIGINT clears the line, or
// cancels the running command. Run calls KeepRunning.
//
// The session needs a History, and its standard output must be the terminal. Without color, the
// selected completion is shown in reverse video.
func Run(ctx context.Context, s *console.Session, prompt Prompt, color bool) (err error) {
	KeepRunning()
	tty, err := openTTY()
	if err != nil {
		return fmt.Errorf("prompt: %w", err)
	}
	defer func() { err = errors.Join(err, tty.Close()) }()
	if stop, err := tty.restoreOnCrash(); err == nil { // the prompt also works without sh and stty
		defer stop()
	}
	f := &promptLoop{
		Session: s, prompt: prompt, color: color, talk: console.NewHistory(""), tty: tty, signals: make(chan os.Signal, 8),
	}
	signal.Notify(f.signals, os.Interrupt, syscall.SIGWINCH, syscall.SIGCONT)
	defer signal.Stop(f.signals)
	defer func() { _ = tty.restore() }() // fails only if the terminal is gone
	f.screen = newScreen(os.Stdout, tty.size)
	f.screen.lend, f.screen.reflows = tty.lend, wrapsAgain()
	s.Output.Attach(f.screen)
	defer func() {
		s.Output.Attach(nil)
		f.screen.close()
	}()
	return f.loop(ctx)
}

// promptLoop is a running prompt. Only the goroutine of Run uses it, except that cancelOnInterrupt
// handles its signals while a command runs.
type promptLoop struct {
	*console.Session
	prompt Prompt
	color  bool
	// talk has the lines typed in a chat conversation. They are not saved.
	talk     *console.History
	tty      *tty
	screen   *screen
	signals  chan os.Signal
	editor   editor
	popup    popup
	recall   historyCursor
	search   *historySearch // nil unless the user searches the history
	firstRow int            // the first visible row, if the line is longer than the window
	nextDraw time.Time      // when to draw again
}

// history returns the history for typed lines. Commands and messages have separate histories, so
// that neither is mistaken for the other.
func (f *promptLoop) history() *console.History {
	if f.Talking() {
		return f.talk
	}
	return f.History
}

func (f *promptLoop) loop(ctx context.Context) error {
	for {
		line, err := f.read(ctx)
		switch {
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case errors.Is(err, io.EOF):
			// The slash makes this a command in a chat conversation too, where it ends only the
			// conversation.
			out := f.Output.Command()
			if f.Execute(ctx, "/quit", out).Quit {
				return nil
			}
			continue
		case err != nil:
			return err
		}
		if quit, err := f.run(ctx, line); quit || err != nil {
			return err
		}
	}
}

// run expands a reference to the history, such as !!, adds the line to the history, and runs it.
// Ctrl-C cancels the command.
func (f *promptLoop) run(ctx context.Context, text string) (quit bool, err error) {
	if err := f.tty.enterCommandMode(); err != nil {
		return false, err
	}
	// A session with a Language reads that instead of console commands, and gets each line as
	// typed.
	readsCommands := f.Language == nil
	line := text
	if !f.Talking() && readsCommands {
		if line, err = f.History.Expand(text); err != nil {
			f.Output.Println("error: " + err.Error())
			return false, nil
		}
	}
	out := f.Output.Command()
	if line != text {
		fmt.Fprintln(out, line)
	}
	blank := strings.TrimSpace(line) == ""
	if blank && readsCommands {
		return false, nil
	}
	if !blank && !strings.HasPrefix(text, " ") {
		if err := f.history().Add(line); err != nil {
			f.Output.Println(fmt.Sprintf("cannot save the history: %v", err))
		}
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer f.cancelOnInterrupt(cancel)()
	o := f.Execute(ctx, line, out)
	out.Flush()
	switch {
	case errors.Is(o.Err, command.ErrAbandoned):
		fmt.Fprintln(out, "interrupted: "+phrase.Clean(o.Err.Error()))
	case o.Err == nil:
	case ctx.Err() != nil:
		f.tty.keys = nil // Ctrl-C also drops the lines that were pasted after this one
		fmt.Fprintln(out, "interrupted")
	default:
		fmt.Fprintln(out, "error: "+phrase.Clean(o.Err.Error()))
	}
	return o.Quit, nil
}

// cancelOnInterrupt cancels the command on Ctrl-C, until stop is called. It ignores Ctrl-C while
// another program, such as a pager, uses the terminal.
func (f *promptLoop) cancelOnInterrupt(cancel context.CancelFunc) (stop func()) {
	done := make(chan struct{})
	var watching sync.WaitGroup
	watching.Go(func() {
		for {
			select {
			case s := <-f.signals:
				switch {
				case f.screen.isPaused():
				case s == os.Interrupt:
					cancel()
				case s == syscall.SIGCONT: // the shell may have changed the terminal's settings
					_ = f.tty.enterCommandMode() // fails only if the terminal is gone
				}
			case <-done:
				return
			}
		}
	})
	return func() {
		close(done)
		watching.Wait()
	}
}
