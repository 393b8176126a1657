//go:build linux || darwin || freebsd || netbsd || openbsd

package term

import (
	"context"
	"errors"
	"io"
	"os"
	"strings"
	"syscall"
	"time"
	"unicode/utf8"

	prompt "github.com/c-bata/go-prompt"
	runewidth "github.com/mattn/go-runewidth"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/lib/sleep"
)

// This file reads and edits one line at the prompt. It takes keys from the terminal (f.tty),
// applies them to the text (f.editor), the completions (f.popup) or the history search (f.search),
// and redraws the prompt (f.screen).

const (
	// pollWait is how long to wait for a key before checking for signals.
	pollWait = 50 * time.Millisecond
	// refreshEvery is how often the prompt is updated while the user does not type.
	refreshEvery = 250 * time.Millisecond
	// resizeDebounce is how long to wait for more resizes. tmux reports them up to 250 ms late.
	resizeDebounce = 300 * time.Millisecond
	// waitForRoom makes screen.Line wait if its queue is full, instead of dropping the line.
	waitForRoom = true
)

// read lets the user edit one line. It returns io.EOF if the user wants to quit.
func (f *promptLoop) read(ctx context.Context) (string, error) {
	f.screen.flush() // first show the output of the last command
	// Keep the text that was cut, so that Ctrl-Y can paste it into the new line.
	f.editor = editor{Buffer: prompt.NewBuffer(), cut: f.editor.cut}
	f.popup, f.recall, f.search, f.firstRow = popup{}, historyCursor{}, nil, 0
	err := f.enterEditMode(ctx)
	for err == nil && ctx.Err() == nil {
		// Draw only when no more input is waiting, so that a paste is not drawn key by key.
		if !time.Now().Before(f.nextDraw) && len(f.tty.keys) == 0 && !f.tty.ready(0) {
			f.draw()
			f.nextDraw = time.Now().Add(refreshEvery)
		}
		key, readErr := f.tty.next(pollWait)
		switch {
		case errors.Is(readErr, errBackground):
			err = f.enterEditMode(ctx)
		case readErr != nil: // the terminal is gone
			return "", io.EOF
		case key != "":
			f.nextDraw = time.Now()
			if done, quitErr := f.press(key); done {
				f.accept()
				return f.editor.Text(), quitErr
			}
		default:
			err = f.signal(ctx)
		}
	}
	if f.tty.foreground() {
		f.accept()
	}
	return "", err
}

// signal handles one pending signal, if there is any.
func (f *promptLoop) signal(ctx context.Context) error {
	select {
	case s := <-f.signals:
		switch s {
		case os.Interrupt:
			f.clear()
			f.nextDraw = time.Now()
		case syscall.SIGWINCH:
			// Hold back output until the prompt has been drawn for the new size.
			const cursorMoved = false
			f.screen.holdLines(cursorMoved)
			f.nextDraw = time.Now().Add(resizeDebounce)
		case syscall.SIGCONT:
			// While this process was stopped, the shell may have changed the terminal's settings
			// and moved the cursor.
			const cursorMoved = true
			f.screen.holdLines(cursorMoved)
			return f.enterEditMode(ctx)
		}
	default:
	}
	return nil
}

// enterEditMode waits until this process is in the foreground, and prepares the terminal for
// editing.
func (f *promptLoop) enterEditMode(ctx context.Context) error {
	if !f.tty.foreground() {
		f.screen.forget() // the shell has the screen now, so the old prompt must not be erased
	}
	for !f.tty.foreground() {
		if sleep.For(ctx, refreshEvery) != nil {
			return nil
		}
	}
	f.nextDraw = time.Now()
	return f.tty.edit()
}

// press handles a key, and reports whether the line is complete. It returns io.EOF if the user
// wants to quit.
func (f *promptLoop) press(key string) (done bool, err error) {
	e := &f.editor
	if f.search != nil && f.handleSearchKey(key) {
		return false, nil
	}
	name := keyOf(key)
	if f.handlePopupKey(name) {
		return false, nil
	}
	f.popup = popup{}
	if isText(key) {
		e.insert(key)
		if strings.Contains(key, "\n") {
			f.screen.Line("Several lines were pasted. Enter runs or sends them, and Ctrl-C discards them.", waitForRoom)
		}
		f.popup.open = true
		return false, nil
	}
	if name == prompt.ControlD && e.Text() == "" {
		return true, io.EOF
	}
	e.typing = false // further text begins a new undo step
	switch name {
	case prompt.Enter:
		if !f.Unfinished(e.Text()) {
			return true, nil
		}
		e.set(e.Text(), "") // moves the cursor to the end
		e.insert("\n")
	case prompt.ControlC:
		f.clear()
	case prompt.ControlL:
		f.screen.Clear()
	case prompt.ControlR:
		f.search = &historySearch{lines: f.history().Lines(), typed: e.Document()}
	case prompt.Up, prompt.ControlP:
		f.recall.move(e, f.history().Lines, -1)
	case prompt.Down, prompt.ControlN:
		f.recall.move(e, f.history().Lines, 1)
	default:
		if edit := editKeys()[name]; edit != nil {
			edit(e)
			f.popup.open = e.Text() != "" && (name == prompt.Backspace || name == prompt.ControlH)
		}
	}
	return false, nil
}

// handleSearchKey passes a key to the running search, and reports whether the search handled it.
func (f *promptLoop) handleSearchKey(key string) bool {
	typed := f.search.typed
	goesOn, taken := f.search.press(&f.editor, key)
	if !goesOn {
		f.search = nil
	}
	if !taken {
		f.editor.earlier = append(f.editor.earlier, typed) // for undo
	}
	return taken
}

// handlePopupKey handles keys that choose from the popup, and reports whether it handled this key.
func (f *promptLoop) handlePopupKey(key prompt.Key) bool {
	chosen := f.popup.selected > 0 // offers count from 1
	switch {
	case key == prompt.Tab && !f.popup.open:
		f.popup.open = true
	case key == prompt.Tab, key == prompt.Down && chosen:
		f.fetchOffers()
		f.choose(1)
	case key == prompt.BackTab && f.popup.open, key == prompt.Up && chosen:
		f.fetchOffers()
		f.choose(-1)
	// The command still lacks an argument, so Enter takes the offer and does not run the line.
	case key == prompt.Enter && chosen && f.Lacks(f.editor.Text()):
		f.editor.insert(" ")
		f.popup = popup{open: true}
	case key == prompt.Escape && chosen:
		f.dismiss()
	default:
		return false
	}
	return true
}

// clear handles Ctrl-C. It clears the line. If the line is empty, it explains how to quit.
func (f *promptLoop) clear() {
	f.search = nil
	if f.editor.Text() == "" {
		quit := "quit"
		if f.Talking() { // in a chat conversation
			quit = "/quit" // a plain quit would be sent as a message
		}
		f.screen.Line("to leave, type "+quit+" or press Ctrl-D", waitForRoom)
		return
	}
	f.accept()
	f.editor.reset("")
	f.popup = popup{}
}

// promptText returns the prompt before the typed text, and its colour.
func (f *promptLoop) promptText() (text, color string) {
	if f.search != nil {
		return f.search.prompt(), ""
	}
	text, alarm := f.prompt()
	text = phrase.Clean(text)
	switch {
	case !f.color:
		return text, ""
	case alarm:
		return text, red
	}
	return text, blue
}

func (f *promptLoop) draw() {
	rows, cols := f.tty.size()
	lead, color := f.promptText()
	before := f.editor.Document().TextBeforeCursor()
	l := arrange([]rune(lead+f.editor.Text()), utf8.RuneCountInString(lead+before), cols)
	if strings.HasPrefix(l.rows[0], lead) {
		l.rows[0] = paint(color, lead) + l.rows[0][len(lead):]
	}
	var shown []string
	shown, f.firstRow = scroll(l.rows, l.y, max(rows-1, 1), f.firstRow)
	y := l.y - f.firstRow
	if f.popup.open && f.search == nil {
		f.fetchOffers()
		word := runewidth.StringWidth(before[f.popup.start:])
		shown = append(shown, f.popup.draw(rows-1-len(shown), cols, l.x-word, f.color)...)
	}
	f.screen.show(shown, min(l.x, cols-1), y, cols)
}

// accept leaves the complete line on the screen, above later output. The terminal wraps the line,
// so that users can copy it as one line.
func (f *promptLoop) accept() {
	lead, color := f.promptText()
	f.screen.leave(paint(color, lead) + strings.ReplaceAll(f.editor.Text(), "\n", "\r\n"+continued))
}
