//go:build linux || darwin || freebsd || netbsd || openbsd

package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"unicode/utf8"

	"peerlab.example/peerlab/internal/console/term/ptytest"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

// runAtTerminal runs a suite on a terminal.
func runAtTerminal(t *testing.T, cols int, env []string, suite string, args ...string) *ptytest.Terminal {
	t.Helper()
	dir := t.TempDir()
	testfile.Write(t, filepath.Join(dir, "one.lab"), suite)
	cmd := exec.Command("peerlab", append([]string{"coordinator", "run", "one.lab"}, args...)...)
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), homeAt(dir, env...)...)
	return ptytest.Start(t, cmd, 24, cols)
}

// statusRow matches a status line, even if other text has replaced its end.
var statusRow = regexp.MustCompile(`(?m)^\d+(\.\d)?s  `)

const slowSuite = `suite "slow"
peers alice bob carol
all init
expect all within 60s members alive = 3
lab freeze carol
expect alice,bob within 60s members lost = 1
alice within 60s sleep 60s
`

func TestStatusLine(t *testing.T) {
	t.Parallel()
	run := runAtTerminal(t, 100, []string{"TERM=xterm", "NO_COLOR=1"}, slowSuite)
	run.See("waits for alice, bob")
	run.See("2 alive, 1 frozen")
	run.Until("the status line below the steps", func(screen string) bool {
		last := screen[strings.LastIndex(screen, "\n")+1:]
		return strings.Contains(screen, "lab freeze carol\n") && statusRow.MatchString(last) && strings.Contains(last, "waits for alice  7 alice within 60s sleep 60s")
	})
	run.Resize(24, 50)
	run.Until("the status line in the new width", func(screen string) bool {
		last := screen[strings.LastIndex(screen, "\n")+1:]
		return statusRow.MatchString(last) && strings.Contains(last, "waits for alice") && utf8.RuneCountInString(last) <= 47
	})
	run.Send("\x03")
	run.Ends(130)
	run.Until("the verdict, without a status line", func(screen string) bool {
		return strings.Contains(screen, "FAIL slow") && strings.Contains(screen, "peerlab: error: interrupted") && !statusRow.MatchString(screen)
	})
	if strings.Contains(run.Output(), "\x1b[2m") {
		t.Error("there are colours, though NO_COLOR is set")
	}
}

func TestStatusLineAfterRun(t *testing.T) {
	t.Parallel()
	run := runAtTerminal(t, 60, []string{"TERM=xterm", "NO_COLOR="}, "suite \"quick\"\npeers alice bob\nall init\nlab sleep 500ms\n", "--repeat", "2")
	run.See("lab sleep 500ms")
	run.Ends(0)
	run.Until("the verdict, without a status line", func(screen string) bool {
		return strings.HasSuffix(screen, "2 of 2 runs passed") && !statusRow.MatchString(screen)
	})
	if !strings.Contains(run.Output(), "\x1b[2m") {
		t.Error("the status line never appeared")
	}
}

func TestDumbTerminal(t *testing.T) {
	t.Parallel()
	run := runAtTerminal(t, 80, []string{"TERM=dumb"}, "suite \"quick\"\npeers alice\nlab sleep 300ms\n")
	run.Ends(0)
	run.See("PASS quick")
	if strings.Contains(run.Output(), "\x1b") {
		t.Errorf("the output has escape sequences: %q", run.Output())
	}
}
