package sandbox

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/testkit/testfile"
)

// TestVictim is the process that TestKilled kills. It starts a container and a command, and prints
// the directory of its sandbox.
func TestVictim(t *testing.T) {
	if os.Getenv("SANDBOX_VICTIM") == "" {
		return // only TestKilled runs this test
	}
	s := Docker(t)
	image := s.Image(t, "registry.example/sleep:1", Contents{Programs: []string{"sleep"}})
	s.Run(t, "docker", "run", "--detach", image, "sleep", "infinity")
	s.Run(t, "sh", "-c", "sleep infinity >/dev/null 2>&1 &")
	fmt.Println(s.dir)
	_, _ = io.Copy(io.Discard, os.Stdin) // ends with TestKilled
}

// TestKilled checks that nothing stays after a test was killed. If the script was killed too, the
// next sandbox cleans up.
func TestKilled(t *testing.T) {
	first, firstDir := startVictim(t)
	script := parent(t, strings.TrimSpace(testfile.Read(t, firstDir, "pid")))
	firstCgroups := testfile.Read(t, firstDir, "cgroups")
	check(t, syscall.Kill(script, syscall.SIGKILL))
	check(t, first.Kill())

	second, secondDir := startVictim(t)
	secondCgroups := testfile.Read(t, secondDir, "cgroups")
	check(t, second.Kill())

	// The kernel keeps a cgroup while it has a process, and a namespace only that long.
	limit := time.After(5 * time.Minute)
	for _, path := range append(strings.Fields(firstCgroups+secondCgroups), firstDir, secondDir) {
		for _, err := os.Stat(path); err == nil; _, err = os.Stat(path) {
			select {
			case <-time.After(100 * time.Millisecond):
			case <-limit:
				t.Fatalf("%s is still there", path)
			}
		}
	}
}

// startVictim returns the process of TestVictim, and the directory of its sandbox.
func startVictim(t *testing.T) (*os.Process, string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=TestVictim", "-test.v")
	cmd.Env = append(os.Environ(), "SANDBOX_VICTIM=1")
	_, err := cmd.StdinPipe()
	check(t, err)
	stdout, err := cmd.StdoutPipe()
	check(t, err)
	check(t, cmd.Start())
	t.Cleanup(func() { _ = cmd.Wait() }) // it was killed
	output := ""
	for lines := bufio.NewScanner(stdout); lines.Scan(); output += lines.Text() + "\n" {
		if filepath.IsAbs(lines.Text()) {
			return cmd.Process, lines.Text()
		}
	}
	if strings.Contains(output, "--- SKIP") {
		t.Skip(output)
	}
	t.Fatal(output)
	return nil, ""
}

// parent returns the ID of a process's parent.
func parent(t *testing.T, pid string) int {
	t.Helper()
	_, rest, _ := strings.Cut(testfile.Read(t, "/proc", pid, "status"), "\nPPid:")
	id, err := strconv.Atoi(strings.Fields(rest)[0])
	check(t, err)
	return id
}
