//go:build linux || darwin || freebsd || netbsd || openbsd

package term

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime"
	"strings"
	"time"

	"github.com/pkg/term/termios"
	"golang.org/x/sys/unix"
	xterm "golang.org/x/term"
)

// errBackground is returned by reads while another job is in the foreground.
var errBackground = errors.New("this job is in the background")

// tty is the terminal: its modes, its size and its keys.
type tty struct {
	*os.File
	fd       int
	original unix.Termios // the original modes, to restore at the end

	keys    []string // read but not handled yet
	partial []byte   // an incomplete key
	pasting bool     // whether the next keys belong to a paste
	pasted  string   // the paste so far
}

func openTTY() (*tty, error) {
	file, err := os.OpenFile("/dev/tty", os.O_RDWR, 0)
	if err != nil {
		return nil, err
	}
	t := &tty{File: file, fd: int(file.Fd())}
	found, err := termios.Tcgetattr(file.Fd())
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}
	t.original = *found
	return t, nil
}

// size returns the size of the window, or 24 by 80 if it is unknown.
func (t *tty) size() (rows, cols int) {
	cols, rows, err := xterm.GetSize(t.fd)
	if err != nil || cols <= 0 || rows <= 0 {
		return 24, 80
	}
	return rows, cols
}

// foreground reports whether this process may use the terminal. A shell can start or continue it in
// the background.
func (t *tty) foreground() bool {
	group, err := unix.IoctlGetInt(t.fd, unix.TIOCGPGRP)
	return err != nil || group == unix.Getpgrp()
}

func (t *tty) set(modes unix.Termios) error {
	if err := termios.Tcsetattr(uintptr(t.fd), termios.TCSANOW, &modes); err != nil {
		return fmt.Errorf("terminal: %w", err)
	}
	return nil
}

// commandModes returns the modes for a running command. Typed text is not echoed, and only Ctrl-C
// sends a signal.
func (t *tty) commandModes() unix.Termios {
	m := t.pagerModes()
	termios.Cfmakeraw(&m)
	m.Oflag |= unix.OPOST | unix.ONLCR
	m.Lflag |= unix.ISIG
	return m
}

// pagerModes returns the modes for another program, such as a pager. They are the original modes,
// but no key can stop or kill this process.
func (t *tty) pagerModes() unix.Termios {
	m := t.original
	off := byte(0xff) // turns a control character off
	if runtime.GOOS == "linux" {
		off = 0
	}
	m.Cc[unix.VSUSP], m.Cc[unix.VQUIT] = off, off
	return m
}

// edit switches to the modes for editing, in which each key can be read at once.
func (t *tty) edit() error {
	m := t.commandModes()
	m.Lflag &^= unix.ISIG
	if err := t.set(m); err != nil {
		return err
	}
	_, _ = t.WriteString(pasteOn) // ignore errors, because reading fails too if the terminal is gone
	return nil
}

// enterCommandMode switches to the modes for a running command.
func (t *tty) enterCommandMode() error {
	_, _ = t.WriteString(pasteOff)
	return t.set(t.commandModes())
}

// lend gives the terminal to another program, until takeBack is called.
func (t *tty) lend() (takeBack func()) {
	_ = t.set(t.pagerModes()) // fails only if the terminal is gone
	return func() { _ = t.set(t.commandModes()) }
}

func (t *tty) restore() error {
	if !t.foreground() {
		return nil // another job is in the foreground, and the shell has set its modes
	}
	_, _ = t.WriteString(pasteOff)
	return t.set(t.original)
}

// next returns the next key, or "" if no key arrives within wait.
func (t *tty) next(wait time.Duration) (key string, err error) {
	if len(t.keys) == 0 {
		err = t.fill(wait)
	}
	if len(t.keys) > 0 {
		key, t.keys = t.keys[0], t.keys[1:]
	}
	return key, err
}

// ready reports whether input arrives within wait. On macOS, only select works with /dev/tty: poll
// returns at once, as if there were input.
func (t *tty) ready(wait time.Duration) bool {
	var fds unix.FdSet
	fds.Set(t.fd)
	timeout := unix.NsecToTimeval(int64(wait))
	n, err := unix.Select(t.fd+1, &fds, nil, nil, &timeout)
	return err == nil && n > 0
}

// fill reads the available input and splits it into keys.
func (t *tty) fill(wait time.Duration) error {
	ready := t.ready(wait)
	if ready {
		var chunk [4096]byte
		switch n, err := unix.Read(t.fd, chunk[:]); {
		case errors.Is(err, unix.EINTR), errors.Is(err, unix.EAGAIN):
			return nil
		case err != nil && !t.foreground():
			return errBackground
		case err != nil:
			return err
		case n <= 0:
			return io.EOF
		default:
			t.partial = append(t.partial, chunk[:n]...)
		}
	}
	keys, rest := splitKeys(t.partial, !ready)
	t.partial = bytes.Clone(rest)
	// Collect the keys between pasteBegin and pasteEnd into one key of text.
	for _, key := range keys {
		switch {
		case key == pasteBegin:
			t.pasting, t.pasted = true, ""
		case key == pasteEnd:
			t.endPaste()
		case t.pasting:
			t.pasted += pastedKey(key)
		default:
			t.keys = append(t.keys, key)
		}
	}
	return nil
}

// endPaste queues the pasted lines as one key of text. A single line that ends with a newline runs
// at once, as if the user had pressed Enter.
func (t *tty) endPaste() {
	t.pasting = false
	lines := strings.FieldsFunc(t.pasted, func(r rune) bool { return r == '\r' })
	if len(lines) > 0 {
		t.keys = append(t.keys, strings.Join(lines, "\n"))
	}
	if len(lines) == 1 && strings.HasSuffix(t.pasted, "\r") {
		t.keys = append(t.keys, "\r")
	}
}
