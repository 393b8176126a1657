package main

import (
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"peerlab.example/peerlab/internal/testkit/await"
	"peerlab.example/peerlab/internal/testkit/need"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

// TestRunWatch checks that the suites run again when a file changes, even after a mistake.
func TestRunWatch(t *testing.T) {
	t.Parallel()
	need.Unix(t, "signals")
	path, err := exec.LookPath("peerlab")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	write := func(file, text string) {
		t.Helper()
		testfile.Write(t, filepath.Join(dir, file), text)
	}
	write("a.lab", "alice echo one\n")
	var output await.Output
	cmd := exec.Command(path, "coordinator", "run", "--watch", filepath.Join(dir, "a.lab"))
	cmd.Stdout, cmd.Stderr = &output, &output
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		_ = cmd.Wait() // the test checks the exit code below
	}()
	defer func() { _ = cmd.Process.Kill() }() // it may have ended
	see := func(text string, times int) {
		t.Helper()
		if !becomesTrue(func() bool { return strings.Count(output.String(), text) >= times }) {
			t.Fatalf("%q did not appear %d times:\n%s", text, times, output.String())
		}
	}
	see("waiting for a file to change", 1)
	write("a.lab", "alice ech two, which is a mistake\n")
	see(`did you mean "echo"?`, 1)
	see("waiting for a file to change", 2)
	write("a.lab", "include \"b.lab\"\n")
	see("b.lab: no such file", 1)
	see("waiting for a file to change", 3)
	write("b.lab", "alice echo three\n")
	see("PASS", 2)
	see("waiting for a file to change", 4)
	write("b.lab", "alice echo three and four\n")
	see("PASS", 3)
	see("waiting for a file to change", 5)
	write("lib/main.sh", "true\n")
	write("a.lab", "peers alice\nfiles lib\ncommand main = sh lib/main.sh\nalice main\n")
	see("PASS", 4)
	write("lib/main.sh", "echo the edited script; false\n")
	see("the edited script", 1)
	see("waiting for a file to change", 7)
	if err := cmd.Process.Signal(syscall.SIGINT); err != nil {
		t.Fatal(err)
	}
	<-ended
	if code := cmd.ProcessState.ExitCode(); code != 130 {
		t.Errorf("exit code %d, want 130:\n%s", code, output.String())
	}
}
