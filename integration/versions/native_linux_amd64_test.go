package versions

import (
	"os/exec"
	"strings"
	"testing"

	"peerlab.example/peerlab/integration/program"
	"peerlab.example/peerlab/internal/testkit/released"
)

// TestReleasedNativeSuites runs the suites of a server that forgets to sync, on native machines.
func TestReleasedNativeSuites(t *testing.T) {
	t.Parallel()
	if testing.Short() {
		t.Skip("it builds a simulation")
	}
	peerlab := program.Peerlab(t)
	for _, commit := range released.With("native") {
		dir := releasedDir(t, commit, "native")
		// A shrunk suite is sure to fail only in the build that wrote it.
		shrunk := []string{"run", "--fast", dir + "/store.seed-3.lab"}
		search := []string{"explore", "--fast", "--seeds", "1..4", "--shrink", "0", "--out", dir, dir + "/store.lab"}
		for want, args := range map[string][]string{"engine: native machines": shrunk, "not linearizable": search} {
			cmd := exec.Command(peerlab, args...)
			cmd.Dir = "../.." // after a build with -trimpath, peerlab finds its source only from here
			out, err := cmd.CombinedOutput()
			if cmd.ProcessState.ExitCode() > 1 || !strings.Contains(string(out), want) {
				t.Errorf("%s: %q: got %v, want a verdict and %q\n%s", commit, args, err, want, out)
			}
		}
	}
}

func TestReleasedCoverage(t *testing.T) {
	t.Parallel()
	for _, commit := range released.With("native/cover") {
		got := runIn(t, releasedDir(t, commit, "native/cover"), exec.Command("go", "tool", "covdata", "percent", "-i=."))
		if !strings.Contains(got, "70.0%") {
			t.Errorf("%s: got %q, want 70.0%%", commit, got)
		}
	}
}
