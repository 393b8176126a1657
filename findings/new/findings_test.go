// Package findings tests suites that show bugs in published libraries. See docs/findings.md.
package findings

import (
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"testing"
)

const hasNativeMachines = runtime.GOOS == "linux" && runtime.GOARCH == "amd64"

// TestFindings checks that each suite still fails as docs/findings.md says. When a new version of a
// library corrects a bug, say so there, and remove the suite. A run may miss its bug by chance,
// so the test tries many seeds. integration/servers runs the suites whose programs are servers.
func TestFindings(t *testing.T) {
	t.Parallel()
	const fast, processes = "--runner sim --fast", "--runner process"
	for _, tt := range []struct{ program, suite, flags, step, seen string }{
		{"raft", "raft/full.lab", fast, `expect all output = "milk eggs"`, `output "milk"`},
		{"../../examples/serf", "serf/leaving.lab", fast, "expect all output = ", "dave=leaving"},
		{"alertmanager", "alertmanager/ghost.lab", fast, "expect alice output = 0", `output "1"`},
		{"wal", "wal/full.lab", "--runner sim", `expect alice output = "one three"`, `output "one two"`},
		{"raftwal", "raftwal/full.lab", processes, "retry  alice within 3s journal add 1", "segment is sealed"},
		{"seaweedfs", "seaweedfs/lost.lab", fast, "expect $new output = blue", `output ""`},
		{"seaweedfs", "seaweedfs/full.lab", fast, "expect $new output = blue", `output ""`},
		{"seaweedfs", "seaweedfs/stuck.lab", fast, "retry  $old,$new within 5m every 5s kv leader", "there is no leader"},
		{"seaweedfs", "seaweedfs/behind.lab", fast, "retry  carol within 10m every 5s kv leader", "there is no leader"},
	} {
		t.Run(tt.suite, func(t *testing.T) {
			t.Parallel()
			realDisk := tt.flags == processes || tt.suite == "seaweedfs/full.lab" && !hasNativeMachines
			if realDisk && (runtime.GOOS != "linux" || os.Geteuid() != 0) {
				t.Skip("a real disk that is full needs root on Linux")
			}
			program := build(t, tt.program)
			var out []byte
			for seed := range 50 {
				args := strings.Fields(fmt.Sprint("coordinator run ", tt.suite, " ", tt.flags, " --seed ", seed+1))
				out, _ = exec.CommandContext(t.Context(), program, args...).CombinedOutput()
				_, failure, _ := strings.Cut(string(out), "\nFAIL ")
				step, seen, _ := strings.Cut(failure, "\n")
				if strings.Contains(step, tt.step) && strings.Contains(seen, tt.seen) {
					return
				}
			}
			t.Errorf("want %q to fail with %s; the last run printed\n%s", tt.step, tt.seen, out)
		})
	}
}

// build builds the program in a directory and returns the path of the executable.
func build(t *testing.T, dir string) string {
	t.Helper()
	path := t.TempDir() + "/program"
	cmd := exec.CommandContext(t.Context(), "go", "build", "-o", path, ".")
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return path
}
