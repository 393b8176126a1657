package kubernetes

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"peerlab.example/peerlab/integration/sandbox"
	"peerlab.example/peerlab/internal/testkit/await"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

// coordinator is a running command of "peerlab coordinator".
type coordinator struct {
	cmd    *exec.Cmd
	output await.Output
	ended  chan struct{}
}

// coordinate starts a run of a suite with this text.
func coordinate(t *testing.T, c *sandbox.Cluster, namespace, suite string, args ...string) *coordinator {
	t.Helper()
	args = append([]string{"--image", c.PeerlabImage(t), testfile.Temp(t, "one.lab", suite)}, args...)
	return startCoordinator(t, c, "peerlab", namespace, args...)
}

// startCoordinator starts a program that is made with peerlab.Main. The arguments name a suite and
// an image.
func startCoordinator(t *testing.T, c *sandbox.Cluster, program, namespace string, args ...string) *coordinator {
	t.Helper()
	return start(t, c.Command(t.Context(), program, append([]string{
		"coordinator", "run", "--runner", "kubernetes", "--listen", sandbox.Address + ":0", "--namespace", namespace,
		"--step-timeout", "2m",
	}, args...)...))
}

func start(t *testing.T, cmd *exec.Cmd) *coordinator {
	t.Helper()
	r := &coordinator{cmd: cmd, ended: make(chan struct{})}
	r.cmd.Stdout, r.cmd.Stderr = &r.output, &r.output
	if err := r.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	go func() {
		defer close(r.ended)
		_ = r.cmd.Wait() // r.ends checks the exit code
	}()
	t.Cleanup(func() { <-r.ended }) // the end of the test kills it
	return r
}

// prints waits until the coordinator has printed a text.
func (r *coordinator) prints(t *testing.T, text string) {
	t.Helper()
	eventually(t, "the coordinator", func() error {
		if output := r.output.String(); !strings.Contains(output, text) {
			return fmt.Errorf("its output does not contain %q:\n%s", text, output)
		}
		return nil
	})
}

func (r *coordinator) signal(t *testing.T, s os.Signal) {
	t.Helper()
	if err := r.cmd.Process.Signal(s); err != nil {
		t.Fatalf("%v:\n%s", err, r.output.String())
	}
}

// wait waits for the end of the coordinator, and returns its exit code.
func (r *coordinator) wait(t *testing.T) int {
	t.Helper()
	select {
	case <-r.ended:
	case <-time.After(patience):
		t.Fatalf("the coordinator does not end:\n%s", r.output.String())
	}
	return r.cmd.ProcessState.ExitCode()
}

// ends waits for the end of the coordinator, and checks its exit code and its output.
func (r *coordinator) ends(t *testing.T, code int, texts ...string) {
	t.Helper()
	if got := r.wait(t); got != code {
		t.Errorf("exit code: got %d, want %d", got, code)
	}
	output := r.output.String()
	for _, text := range texts {
		if !strings.Contains(output, text) {
			t.Errorf("the output does not contain %q", text)
		}
	}
	t.Log("\n" + output)
}
