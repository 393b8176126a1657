package cli

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"peerlab.example/peerlab/internal/cli/cmdline"
	"peerlab.example/peerlab/internal/testkit/need"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

// fullDisk is a writer that always fails, like a file on a full disk.
type fullDisk struct{ err error }

func (d fullDisk) Write([]byte) (int, error) {
	return 0, &os.PathError{Op: "write", Path: "/dev/stdout", Err: d.err}
}

// An error of standard output is reported once and changes the exit code.
func TestFailingStandardOutput(t *testing.T) {
	t.Parallel()
	need.Unix(t, "shell")
	dir := t.TempDir()
	path := func(name, text string) string {
		return testfile.Write(t, filepath.Join(dir, name), text)
	}
	suite, wrong := path("good.lab", "peers alice\nalice echo hello\n"), path("wrong.lab", "peers alice\nalice ehco hello\n")
	script := path("lines.txt", "echo one\necho two\n")
	peer := []string{"peer", "--listen", "127.0.0.1:0", "--gossip", "127.0.0.1:0", "--memory", dir}
	const told = "peerlab: error: standard output: no space left on device\n"
	for _, tc := range []struct {
		name string
		args []string
		code int
		said string // the end of standard error
	}{
		{"commands", append(peer, "-e", "echo one; echo two"), cmdline.Failed, told},
		{"script", append(peer, "-f", script), cmdline.Failed, told},
		{"nothing to write", append(peer, "-e", "shell true"), 0, ""},
		{"check", []string{"coordinator", "check", suite}, cmdline.Failed, told},
		{"a usage error keeps its exit code", []string{"coordinator", "check", suite, wrong}, cmdline.Usage, told},
		{"certs", []string{"certs", "--dir", filepath.Join(dir, "certs"), "alice"}, cmdline.Failed, told},
		{"help", []string{"--help"}, cmdline.Failed, told},
		{"an error that the command reports itself", []string{"version"}, cmdline.Failed, "peerlab: error: write /dev/stdout: no space left on device\n"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			var errs bytes.Buffer
			code := Run(t.Context(), tc.args, cmdline.Stdio{In: os.Stdin, Out: fullDisk{syscall.ENOSPC}, Err: &errs}, nil)
			said := errs.String()
			if code != tc.code || !strings.HasSuffix(said, tc.said) || strings.Count(said, "no space left") != strings.Count(tc.said, "no space left") {
				t.Errorf("exit code %d, want %d; standard error %q, want %q at the end", code, tc.code, said, tc.said)
			}
		})
	}
}

func TestClosedPipe(t *testing.T) {
	t.Parallel()
	var errs bytes.Buffer
	args := []string{"certs", "--dir", filepath.Join(t.TempDir(), "certs"), "alice"}
	if code := Run(t.Context(), args, cmdline.Stdio{In: os.Stdin, Out: fullDisk{syscall.EPIPE}, Err: &errs}, nil); code != 0 || errs.Len() > 0 {
		t.Errorf("exit code %d, standard error %q; want 0 and nothing", code, errs.String())
	}
}
