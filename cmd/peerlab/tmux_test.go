//go:build linux || darwin || freebsd || netbsd || openbsd

package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/term"

	"peerlab.example/peerlab/internal/testkit/need"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

// tmux is a tmux server with one window, in which a shell command runs.
type tmux struct {
	t   *testing.T
	dir string // has the socket, whose path must be short
}

func startTmux(t *testing.T, command string, env ...string) *tmux {
	t.Helper()
	need.Programs(t, "tmux")
	dir, err := os.MkdirTemp("", "tmux")
	if err != nil {
		t.Fatal(err)
	}
	m := &tmux{t: t, dir: dir}
	t.Cleanup(func() {
		_ = m.command("kill-server").Run() // it may have ended with its window
		_ = os.RemoveAll(dir)
	})
	start := m.command("-f", os.DevNull, "new-session", "-d", "-x", "90", "-y", "24", command)
	start.Env = append(start.Env, env...)
	if out, err := start.CombinedOutput(); err != nil {
		t.Fatalf("tmux: %v: %s", err, out)
	}
	return m
}

func (m *tmux) command(args ...string) *exec.Cmd {
	cmd := exec.Command("tmux", append([]string{"-S", filepath.Join(m.dir, "s")}, args...)...)
	cmd.Env = append(os.Environ(), "LC_ALL=C.UTF-8", "TMUX=")
	return cmd
}

func (m *tmux) do(args ...string) string {
	m.t.Helper()
	out, err := m.command(args...).CombinedOutput()
	if err != nil {
		m.t.Fatalf("tmux %q: %v: %s", args, err, out)
	}
	return string(out)
}

// keys sends keys by their tmux names. All other arguments are typed as text.
func (m *tmux) keys(keys ...string) {
	m.t.Helper()
	m.do(append([]string{"send-keys"}, keys...)...)
}

// until waits until ok returns true for the screen of the window.
func (m *tmux) until(what string, ok func(screen string) bool) {
	m.t.Helper()
	screen := ""
	if !becomesTrue(func() bool {
		screen = strings.TrimRight(m.do("capture-pane", "-p"), "\n")
		return ok(screen)
	}) {
		m.t.Fatalf("%s did not appear; the screen is\n%s", what, screen)
	}
}

func (m *tmux) see(text string) {
	m.t.Helper()
	m.until(text, func(screen string) bool { return strings.Contains(screen, text) })
}

// resize changes the size of the window. It waits until tmux has also resized the program's
// terminal, a quarter of a second later.
func (m *tmux) resize(rows, cols int) {
	m.t.Helper()
	m.do("resize-window", "-x", strconv.Itoa(cols), "-y", strconv.Itoa(rows))
	tty, err := os.OpenFile(strings.TrimSpace(m.do("display-message", "-p", "#{pane_tty}")), os.O_RDWR|syscall.O_NOCTTY, 0)
	if err != nil {
		m.t.Fatal(err)
	}
	defer tty.Close()
	m.until("the new size", func(string) bool {
		c, r, err := term.GetSize(int(tty.Fd()))
		return err == nil && c == cols && r == rows
	})
}

func TestThroughTmux(t *testing.T) {
	t.Parallel()
	boot := startBootstrap(t)
	dir := t.TempDir()
	m := startTmux(t, "cd "+dir+"; stty -g >before; peerlab peer --name alice --bootstrap "+boot+"; echo code $?; stty -g >after; echo written; read wait",
		homeAt(dir, "NO_COLOR=1", "PAGER=cat")...)
	m.see("alice (1 alive)>")
	bob := atTerminal(t, 24, 90, "peerlab", "peer", "--name", "bob", "--bootstrap", boot)
	m.see("alice (2 alive)>")
	m.see("* bob joined") // the chat
	bob.See("* alice joined")
	m.keys("member info b")
	m.see("bob  alive")
	m.keys("Tab", "Enter")
	m.see("apps")
	m.until("a prompt", atPrompt("alice", ""))

	text := "echo 漢字 and grüße in a line that is longer than the window will be " + strings.Repeat("word ", 8) + "end"
	m.keys(text)
	m.until("the text", func(screen string) bool {
		return strings.Contains(screen, "word end") || strings.Contains(screen, "word e\nnd")
	})
	m.do("resize-window", "-x", "30")          // tmux reports the next size late
	for i, cols := range []int{110, 50, 120} { // tmux wraps the existing lines again
		m.resize(20+i, cols)
		bob.Send(fmt.Sprintf("msg after resize %d\r", i))
		m.until("a whole prompt below the message", func(screen string) bool {
			_, below, ok := strings.Cut(screen, fmt.Sprintf("<bob> after resize %d\n", i))
			return ok && strings.ReplaceAll(below, "\n", "") == "alice (2 alive)> "+text
		})
	}
	all := regexp.MustCompile(`\nrtt.*\n\S+ <bob> after resize 0\n\S+ <bob> after resize 1\n\S+ <bob> after resize 2\n`)
	if screen := m.do("capture-pane", "-p", "-S", "-"); !all.MatchString(screen) {
		t.Errorf("a line was cleared:\n%s", screen)
	}
	m.keys("C-c")
	m.keys("watch member count", "Enter")
	m.see("every 2s: member count")
	m.keys("C-c")
	m.until("a prompt", atPrompt("alice", ""))
	m.keys("C-d")
	m.see("code 0")
	m.see("written")
	m.keys("Enter")
	bob.See("* alice has left")
	before, after := testfile.Read(t, dir, "before"), testfile.Read(t, dir, "after")
	if after != before {
		t.Errorf("the terminal settings were %s before peerlab ran, and are %s after it", before, after)
	}
}
