//go:build unix

package main

import (
	"bufio"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/testkit/await"
)

// startIgnoring starts peerlab without a terminal, from a shell that ignores some signals. It
// returns the address that peerlab prints.
func startIgnoring(t *testing.T, signals string, args ...string) (*exec.Cmd, string) {
	t.Helper()
	script := `exec peerlab "$@"`
	if signals != "" {
		script = "trap '' " + signals + "; " + script
	}
	cmd := exec.Command("sh", append([]string{"-c", script, "sh"}, args...)...)
	cmd.Env = append(os.Environ(), homeAt(t.TempDir())...)
	// Nobody reads standard error, as if journald had restarted.
	reader, writer, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	_ = reader.Close()
	defer writer.Close()
	cmd.Stderr = writer
	stdout, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Process.Kill() })
	line, err := bufio.NewReader(stdout).ReadString('\n')
	m := address.FindStringSubmatch(line)
	if m == nil {
		t.Fatalf("the program printed %q (%v), want an address", line, err)
	}
	return cmd, m[1]
}

func sendSignals(t *testing.T, cmd *exec.Cmd, signals ...syscall.Signal) {
	t.Helper()
	for _, s := range signals {
		if err := cmd.Process.Signal(s); err != nil {
			t.Errorf("cannot send the signal %v: %v", s, err)
		}
	}
}

// A peer keeps ignoring the signals that were ignored when it started. nohup ignores SIGHUP, and
// shells ignore SIGINT and SIGQUIT in background jobs.
func TestIgnoredSignals(t *testing.T) {
	t.Parallel()
	cmd, addr := startIgnoring(t, "HUP INT QUIT", "peer", "--name", "night", "--no-console")
	sendSignals(t, cmd, syscall.SIGHUP, syscall.SIGINT, syscall.SIGQUIT)
	out, err := exec.Command("peerlab", "console", addr, "-e", "echo still here").CombinedOutput()
	if err != nil || !strings.Contains(string(out), "still here") {
		t.Errorf("the peer does not answer: %v, %s", err, out)
	}
	sendSignals(t, cmd, syscall.SIGTERM)
	if err := cmd.Wait(); err != nil {
		t.Errorf("after SIGTERM, the program ended with %v, want exit code 0", err)
	}
}

// TestLaterSignalEndsAtOnce checks that a second signal, sent later than the first, ends a service that
// would otherwise wait for an hour.
func TestLaterSignalEndsAtOnce(t *testing.T) {
	t.Parallel()
	cmd, _ := startIgnoring(t, "", "bootstrap", "--listen", "127.0.0.1:0", "--store", "memory:", "--drain-delay", "1h")
	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
			_ = cmd.Process.Signal(syscall.SIGTERM) // the program may have ended
		case err := <-ended:
			if err == nil || err.Error() != "signal: terminated" {
				t.Errorf("the program ended with %v, want signal: terminated", err)
			}
			return
		}
	}
}

// logrotate renames the log file and sends SIGHUP. It expects a new file from the same process.
func TestHangupReopensLog(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct{ ignored, args string }{
		"bootstrap": {"", "bootstrap --listen 127.0.0.1:0 --store memory:"},
		"peer":      {"", "peer --name night --no-console"},
		"nohup":     {"HUP", "bootstrap --listen 127.0.0.1:0 --store memory:"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			path := filepath.Join(t.TempDir(), "node.log")
			cmd, _ := startIgnoring(t, test.ignored, append(strings.Fields(test.args), "--log-file", path, "--log-level", "debug")...)
			if err := os.Rename(path, path+".1"); err != nil {
				t.Fatal(err)
			}
			sendSignals(t, cmd, syscall.SIGHUP)
			waitForFile(t, path)
			sendSignals(t, cmd, syscall.SIGTERM)
			if err := cmd.Wait(); err != nil {
				t.Errorf("after SIGTERM, the program ended with %v, want exit code 0", err)
			}
		})
	}
}

func waitForFile(t *testing.T, path string) {
	t.Helper()
	await.Success(t, 30*time.Second, func() error {
		_, err := os.Stat(path)
		return err
	})
}
