//go:build linux || darwin || freebsd || netbsd || openbsd

package ptytest

import (
	"bytes"
	"errors"
	"os"
	"os/exec"
	"reflect"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/creack/pty"
	"github.com/hinshun/vt10x"
	"golang.org/x/sys/unix"
	xterm "golang.org/x/term"
)

// patience limits each wait. It is long, because a busy machine may be slow.
const patience = 90 * time.Second

// Terminal is a terminal with a program on it. Its methods report errors by failing the test. Call
// them only from the goroutine of the test.
type Terminal struct {
	t             testing.TB
	cmd           *exec.Cmd
	master, slave *os.File // slave stays open to read the modes after the program has ended
	before        *xterm.State
	ended         chan struct{} // closed when the program has ended

	mu     sync.Mutex
	change sync.Cond      // uses mu; signalled when output arrives or ends
	vt     vt10x.Terminal // guarded by mu, like all below
	output bytes.Buffer
	sent   int // the length of the output before the last Send
	eof    bool
}

// Start runs a program on a new terminal, as the leader of its session. It kills the program at the
// end of the test. On systems without pseudoterminals, it skips the test.
func Start(t testing.TB, cmd *exec.Cmd, rows, cols int) *Terminal {
	t.Helper()
	master, slave, err := pty.Open()
	if err != nil {
		t.Skipf("cannot open a pty: %v", err)
	}
	// Use a file in non-blocking mode, so that Close interrupts Read.
	fd, err := unix.FcntlInt(master.Fd(), unix.F_DUPFD_CLOEXEC, 0)
	if err == nil {
		err = errors.Join(unix.SetNonblock(fd, true), master.Close())
	}
	if err != nil {
		t.Fatal(err)
	}
	p := &Terminal{
		t: t, cmd: cmd, master: os.NewFile(uintptr(fd), "pty"), slave: slave, ended: make(chan struct{}),
		vt: vt10x.New(vt10x.WithSize(cols, rows)),
	}
	p.change.L = &p.mu
	p.Resize(rows, cols)
	p.before = p.modes()
	cmd.Stdin, cmd.Stdout, cmd.Stderr = slave, slave, slave
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: true}
	// Tell the program that this terminal, like xterm, does not wrap lines again after a resize.
	cmd.Env = append(cmd.Environ(), "XTERM_VERSION=vt10x", "TMUX=")
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	var goroutines sync.WaitGroup
	goroutines.Go(p.read)
	goroutines.Go(func() {
		defer close(p.ended)
		_ = cmd.Wait() // ProcessState has the result
	})
	t.Cleanup(func() {
		_ = cmd.Process.Kill() // fails if the program has ended
		p.HangUp()
		goroutines.Wait()
		if t.Failed() {
			t.Logf("the screen of %s at the end:\n%s", cmd.Path, p.Screen())
		}
	})
	return p
}

func (p *Terminal) modes() *xterm.State {
	p.t.Helper()
	state, err := xterm.GetState(int(p.slave.Fd()))
	if err != nil {
		p.t.Fatal(err)
	}
	return state
}

// read copies the program's output to the emulated screen.
func (p *Terminal) read() {
	buf := make([]byte, 4096)
	for !p.eof {
		n, err := p.master.Read(buf)
		p.mu.Lock()
		p.output.Write(buf[:n])
		_, _ = p.vt.Write(buf[:n])
		p.eof = err != nil
		p.change.Broadcast()
		p.mu.Unlock()
	}
}

// Screen returns the text on the screen, without trailing blanks and without empty lines at the
// end.
func (p *Terminal) Screen() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.screen()
}

func (p *Terminal) screen() string {
	var out []string
	for line := range strings.SplitSeq(p.vt.String(), "\n") {
		out = append(out, strings.TrimRight(line, " "))
	}
	return strings.TrimRight(strings.Join(out, "\n"), "\n")
}

// Output returns everything that was written to the terminal.
func (p *Terminal) Output() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.output.String()
}

// Until waits until ok returns true for the screen. The parameter what describes the
// condition in failure texts.
func (p *Terminal) Until(what string, ok func(screen string) bool) {
	p.t.Helper()
	p.wait(what, func() bool { return ok(p.screen()) })
}

// UntilOutput waits until ok returns true for the whole output.
func (p *Terminal) UntilOutput(what string, ok func(output string) bool) {
	p.t.Helper()
	p.wait(what, func() bool { return ok(p.output.String()) })
}

// See waits until text is on the screen. It also accepts text that was written since the last Send
// and has scrolled away, because a busy machine may be too slow to see it.
func (p *Terminal) See(text string) {
	p.t.Helper()
	written := strings.ReplaceAll(text, "\n", "\r\n")
	p.wait(text, func() bool {
		return strings.Contains(p.screen(), text) || strings.Contains(p.output.String()[p.sent:], written)
	})
}

func (p *Terminal) wait(what string, ok func() bool) {
	p.t.Helper()
	deadline := time.Now().Add(patience)
	defer time.AfterFunc(patience, func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.change.Broadcast()
	}).Stop()
	p.mu.Lock()
	defer p.mu.Unlock()
	for !ok() {
		if p.eof || time.Now().After(deadline) {
			p.t.Fatalf("timed out waiting for %s; the screen is\n%s", what, p.screen())
		}
		p.change.Wait()
	}
}

// Send types keys, all at once.
func (p *Terminal) Send(keys string) {
	p.t.Helper()
	p.mu.Lock()
	p.sent = p.output.Len()
	p.mu.Unlock()
	if _, err := p.master.WriteString(keys); err != nil {
		p.t.Fatal(err)
	}
}

// Resize changes the size of the window, and notifies the program with SIGWINCH.
func (p *Terminal) Resize(rows, cols int) {
	p.t.Helper()
	p.mu.Lock()
	p.vt.Resize(cols, rows)
	p.mu.Unlock()
	if err := pty.Setsize(p.slave, &pty.Winsize{Rows: uint16(rows), Cols: uint16(cols)}); err != nil { //nolint:gosec // sizes of tests
		p.t.Fatal(err)
	}
}

// Signal sends a signal to the program.
func (p *Terminal) Signal(signal os.Signal) {
	p.t.Helper()
	if err := p.cmd.Process.Signal(signal); err != nil {
		p.t.Fatal(err)
	}
}

// HangUp closes the terminal.
func (p *Terminal) HangUp() {
	_ = p.slave.Close() // both may be closed already
	_ = p.master.Close()
}

// Gone waits until the program ends. It returns the exit code, or -1 if a signal ended the program.
func (p *Terminal) Gone() (code int) {
	p.t.Helper()
	select {
	case <-p.ended:
	case <-time.After(patience):
		p.t.Fatalf("the program did not exit; the screen is\n%s", p.Screen())
	}
	return p.cmd.ProcessState.ExitCode()
}

// Ends waits until the program ends, and checks its exit code and that it has restored the modes of
// the terminal.
func (p *Terminal) Ends(code int) {
	p.t.Helper()
	if got := p.Gone(); got != code {
		p.t.Errorf("exit code %d, want %d", got, code)
	}
	if now := p.modes(); !reflect.DeepEqual(p.before, now) {
		p.t.Errorf("the terminal modes were %+v, and are now %+v", *p.before, *now)
	}
}
