// Package netns runs suites with a network namespace for each peer.
package netns

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"peerlab.example/peerlab/integration/program"
	"peerlab.example/peerlab/internal/system/netns"
	"peerlab.example/peerlab/internal/testkit/need"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

func TestNamespaces(t *testing.T) {
	peerlab := program.Peerlab(t)
	dir := filepath.Dir(peerlab)
	suite := filepath.Join(dir, "waits.lab")
	if err := os.WriteFile(suite, []byte("peers alice bob\nall init\nlab sleep 30s\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	run := func(args ...string) *exec.Cmd {
		return exec.Command(peerlab, append([]string{"coordinator", "run", "--netns"}, args...)...)
	}
	const sameFaults = "testdata/same-faults.lab"
	t.Run("the same faults without namespaces", func(t *testing.T) {
		if out, err := exec.Command(peerlab, "coordinator", "run", sameFaults).CombinedOutput(); err != nil {
			t.Errorf("%v\n%s", err, out)
		}
	})
	need.Kernel[*netns.MissingError](t, netns.Try(t.Context()))
	if netns.Probe(t.Context()).Delay != nil {
		t.Run("unsupported fault", func(t *testing.T) { unsupportedFault(t, dir, run) })
	}
	t.Run("interrupted", func(t *testing.T) { interruptedRun(t, run(suite)) })
	t.Run("suites", func(t *testing.T) {
		out, err := run("--parallel", "2", sameFaults, "../../examples/first.lab", "../../examples/leave-and-loss.lab", "../../examples/restart.lab").CombinedOutput()
		if n := bytes.Count(out, []byte("PASS ")); err != nil || n != 4 {
			t.Errorf("%d of 4 suites passed: %v\n%s", n, err, out)
		}
	})
}

// unsupportedFault runs a suite with a fault that the kernel does not support. The error must name
// the line of the fault, and no step may run.
func unsupportedFault(t *testing.T, dir string, run func(...string) *exec.Cmd) {
	suite := filepath.Join(dir, "rule.lab")
	testfile.Write(t, suite, "peers alice bob\nall init\nlab partition alice | bob\nlab latency 5ms\n")
	out, err := run(suite).CombinedOutput()
	var exited *exec.ExitError
	if !errors.As(err, &exited) || exited.ExitCode() != 2 {
		t.Errorf("got error %v, want exit code 2:\n%s", err, out)
	}
	advice, out, _ := bytes.Cut(out, []byte("\n"))
	if !bytes.Contains(advice, []byte("use --fast")) {
		t.Errorf("got the first line %q, want the advice to use --fast", advice)
	}
	if !bytes.HasPrefix(out, []byte(suite+":4:")) || !bytes.Contains(out, []byte("sch_netem")) || bytes.Contains(out, []byte("init")) {
		t.Errorf("want an error about line 4, and no steps; got:\n%s", out)
	}
}

// interruptedRun interrupts a run, and checks that no namespace is left.
func interruptedRun(t *testing.T, cmd *exec.Cmd) {
	var out bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &out
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = cmd.Process.Kill() }()
	namespaces := func() int {
		list, err := exec.Command("ip", "netns", "list").Output()
		if err != nil {
			t.Fatal(err)
		}
		return strings.Count(string(list), fmt.Sprintf("peerlab-%d-", cmd.Process.Pid))
	}
	for end := time.Now().Add(20 * time.Second); namespaces() < 3; <-time.After(20 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("no namespaces appear:\n%s", out.String())
		}
	}
	if err := cmd.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	if err := cmd.Wait(); err == nil {
		t.Errorf("an interrupted run ended with exit code 0:\n%s", out.String())
	}
	if n := namespaces(); n != 0 {
		t.Errorf("%d namespaces are left:\n%s", n, out.String())
	}
}
