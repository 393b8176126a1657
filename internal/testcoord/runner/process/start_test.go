//go:build unix

package process

import (
	"errors"
	"io"
	"os"
	"os/exec"
	"slices"
	"syscall"
	"testing"

	"peerlab.example/peerlab/internal/testcoord/crew"
)

// shell starts a script. r is a pipe with the data that the script writes to file descriptor 3. The
// pipe ends when all processes of the script have ended.
func shell(t *testing.T, script string) (p *process, r *os.File) {
	t.Helper()
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = r.Close() })
	cmd := exec.Command("sh", "-c", script)
	cmd.ExtraFiles = []*os.File{w}
	p, err = startProcess(cmd, nil, nil)
	_ = w.Close()
	if err != nil {
		t.Fatal(err)
	}
	return p, r
}

func TestChildrenEndWithTheirParent(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		script, status string
		kill           bool
	}{
		{"sleep 600 & echo >&3; wait", "signal: killed", true},
		{"sleep 600 & echo >&3", "", false},
	} {
		p, r := shell(t, tt.script)
		if _, err := r.Read(make([]byte, 1)); err != nil {
			t.Error(err)
		}
		if tt.kill {
			_ = p.Signal(crew.Kill)
		}
		if _, err := io.Copy(io.Discard, r); err != nil { // until the last process has ended
			t.Error(err)
		}
		if <-p.Done(); p.Status() != tt.status {
			t.Errorf("%s: status %q, want %q", tt.script, p.Status(), tt.status)
		}
		_ = p.Signal(crew.Kill) // must do nothing
	}
}

func TestProcessThatCannotStart(t *testing.T) {
	t.Parallel()
	if _, err := startProcess(exec.Command("/nonexistent/peerlab"), nil, nil); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("got error %v, want %v", err, os.ErrNotExist)
	}
}

// TestFullDisk checks that lost output is reported once, and that the process continues.
func TestFullDisk(t *testing.T) {
	t.Parallel()
	full, err := os.OpenFile("/dev/full", os.O_WRONLY, 0)
	if err != nil {
		t.Skip(err)
	}
	var failures []error
	p, err := startProcess(exec.Command("sh", "-c", "echo one; echo two >&2; echo three"), full, func(err error) { failures = append(failures, err) })
	if err != nil {
		t.Fatal(err)
	}
	<-p.Done()
	if len(failures) != 1 || !errors.Is(failures[0], syscall.ENOSPC) {
		t.Errorf("got %v, want %v once", failures, syscall.ENOSPC)
	}
	if got := p.Tail(9); !slices.Equal(got, []string{"one", "two", "three"}) || p.Status() != "" {
		t.Errorf("got status %q and output %q, want no status and three lines", p.Status(), got)
	}
}
