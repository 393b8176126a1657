package main

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// program builds this example and returns the path of the executable.
func program(t *testing.T) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "raft")
	if out, err := exec.CommandContext(t.Context(), "go", "build", "-o", path, ".").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return path
}

func TestSuite(t *testing.T) {
	t.Parallel()
	program := program(t)
	for name, flags := range map[string]string{
		"processes":  "--runner process",
		"simulation": "--runner sim --seed 1 --verify",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			args := append([]string{"coordinator", "run", "kv.lab"}, strings.Fields(flags)...)
			if out, err := exec.CommandContext(t.Context(), program, args...).CombinedOutput(); err != nil {
				t.Errorf("%v\n%s", err, out)
			}
		})
	}
}

// TestChaos checks that the workload finds reads from a peer's own copy, and accepts reads through
// the leader.
func TestChaos(t *testing.T) {
	t.Parallel()
	program := program(t)
	for _, tt := range []struct{ read, seeds, want string }{
		{"get", "1..4", "\nPASS "},
		{"peek", "1..500", "not linearizable"}, // ends at the first failure
	} {
		t.Run(tt.read, func(t *testing.T) {
			t.Parallel()
			args := strings.Fields("coordinator explore --fast --until-failure chaos.lab")
			args = append(args, "--seeds", tt.seeds, "--set", "read="+tt.read, "--out", t.TempDir())
			out, err := exec.CommandContext(t.Context(), program, args...).CombinedOutput()
			if !strings.Contains(string(out), tt.want) {
				t.Errorf("%v; want %q\n%s", err, tt.want, out)
			}
		})
	}
}

// TestExploreFindsOldReads checks that an exploration finds stale reads from a peer's own copy, and
// the fault that causes them. Reads through the leader must pass with the same faults.
func TestExploreFindsOldReads(t *testing.T) {
	t.Parallel()
	program := program(t)
	explore := func(args ...string) (string, error) {
		args = append([]string{"coordinator", "explore", "--faults", "random", "--out", t.TempDir(), "stale.lab"}, args...)
		out, err := exec.CommandContext(t.Context(), program, args...).CombinedOutput()
		return string(out), err
	}
	// One failure in seven is of another kind, such as a peer that raft ends because its disk is full.
	const stale = "which no order of"
	var out string
	var err error
	for first := 1; first < 1000 && !strings.Contains(out, stale); first += 100 {
		out, err = explore("--seeds", fmt.Sprint(first, "..", first+99), "--until-failure")
	}
	if err == nil || !strings.Contains(out, stale) || !strings.Contains(out, "written: ") {
		t.Errorf("%v; want stale reads, and the fault that causes them\n%s", err, out)
	}
	// With --fast, no fault reaches the files of raft.
	if out, err := explore("--fast", "--seeds", "1..20", "--set", "read=get"); err != nil {
		t.Errorf("reads through the leader: %v; want no failure\n%s", err, out)
	}
}
