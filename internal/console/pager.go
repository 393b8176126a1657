package console

import (
	"cmp"
	"context"
	"os"
	"os/exec"
	"strings"
	"syscall"

	"peerlab.example/peerlab/internal/command"
)

// page shows text in the user's pager if it is longer than the window of the terminal t, and
// reports whether it did so. t is nil if the text does not go to a terminal.
func (s *Session) page(ctx context.Context, text string, t Terminal) bool {
	if t == nil || s.Option("pager") == "off" {
		return false
	}
	rows, cols := t.Size()
	if s.Format() != command.FormatTable {
		cols = 0 // do not wrap JSON and YAML
	}
	text = cleanLines(text, cols)
	name := cmp.Or(os.Getenv("PAGER"), "less -FRX")
	// The added word keeps the index valid if $PAGER has only blanks.
	_, err := exec.LookPath(strings.Fields(name + " ?")[0])
	if err != nil || strings.Count(text, "\n") < rows {
		return false
	}
	cmd := shellCommand(ctx, name)
	cmd.Stdin = strings.NewReader(text)
	_ = runOn(t, cmd) // ignore the exit code of the pager
	return true
}

// runOn lends the terminal to a program. When the program's context ends, the program gets SIGTERM,
// so that it can restore the terminal.
func runOn(t Terminal, cmd *exec.Cmd) error {
	defer t.Pause()()
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	return cmd.Run()
}
