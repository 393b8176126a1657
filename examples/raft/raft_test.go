package main

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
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

// needMachines skips a test that runs a suite with "needs machines" with --fast.
func needMachines(t *testing.T) {
	t.Helper()
	if runtime.GOOS != "linux" || runtime.GOARCH != "amd64" {
		t.Skip("native machines need linux/amd64")
	}
}

func TestSuite(t *testing.T) {
	t.Parallel()
	program := program(t)
	for name, flags := range map[string]string{
		"processes":  "--runner process",
		"fast":       "--fast --seed 1 --verify",
		"simulation": "--runner sim --seed 1 --verify",
	} {
		t.Run(name, func(t *testing.T) {
			if testing.Short() && strings.Contains(flags, "--runner sim") {
				t.Skip("it builds the WebAssembly simulation")
			}
			if name == "fast" {
				needMachines(t)
			}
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
	if testing.Short() {
		t.Skip("it searches for a known bug")
	}
	needMachines(t)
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
// the fault that causes them.
func TestExploreFindsOldReads(t *testing.T) {
	if testing.Short() {
		t.Skip("it searches for a known bug")
	}
	t.Parallel()
	program := program(t)
	// One failure in seven is of another kind, such as a peer that raft ends because its disk is full.
	const stale = "which no linearization of"
	var out string
	var err error
	for first := 1; first < 1000 && !strings.Contains(out, stale); first += 100 {
		out, err = exploreReads(t, program, "--runner", "sim", "--seeds", fmt.Sprint(first, "..", first+99), "--until-failure")
	}
	if err == nil || !strings.Contains(out, stale) || !strings.Contains(out, "written: ") {
		t.Errorf("%v; want stale reads, and the fault that causes them\n%s", err, out)
	}
}

// TestLeaderHasNoOldReads checks that reads through the leader are never stale with the same faults.
// With --fast, no fault reaches the files of raft.
//
// Some runs prove nothing. In one of a hundred, alice restarts just before "kv bootstrap", and makes
// a cluster without a member that she does not know yet. In one of eight, all reads fail. Chance
// breaks the bounds of this test about once in 100,000 times.
func TestLeaderHasNoOldReads(t *testing.T) {
	if testing.Short() {
		t.Skip("it is the control of a search")
	}
	t.Parallel()
	file := filepath.Join(t.TempDir(), "search.json")
	out, _ := exploreReads(t, program(t), "--fast", "--seeds", "1..20", "--set", "read=get", "--shrink", "0", "--json", file)
	var search struct {
		Runs, Failed, Empty, Undecided int
		Failures                       []struct{ Text string }
	}
	text, err := os.ReadFile(file)
	if err == nil {
		err = json.Unmarshal(text, &search)
	}
	passed := search.Runs - search.Failed - search.Empty - search.Undecided
	if err != nil || passed < 10 || search.Failed > 4 {
		t.Errorf("%v; %d runs passed and %d failed, want at least 10 and at most 4\n%s", err, passed, search.Failed, out)
	}
	for _, f := range search.Failures {
		if !strings.HasPrefix(f.Text, "expect") && !strings.HasPrefix(f.Text, "retry") {
			t.Errorf("%q failed; only steps that wait for the cluster may fail\n%s", f.Text, out)
		}
	}
}

// exploreReads explores stale.lab with random faults.
func exploreReads(t *testing.T, program string, args ...string) (string, error) {
	args = append([]string{"coordinator", "explore", "--faults", "random", "--out", t.TempDir(), "stale.lab"}, args...)
	out, err := exec.CommandContext(t.Context(), program, args...).CombinedOutput()
	return string(out), err
}
