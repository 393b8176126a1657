package main

import (
	"os/exec"
	"regexp"
	"testing"

	"peerlab.example/peerlab/labtest"
)

func TestRestart(t *testing.T) { labtest.Run(t, "testdata/restart.lab", newChord) }

// TestOriginalBreaks searches many seeds, because each build has other failing seeds. About one in six fails.
func TestOriginalBreaks(t *testing.T) {
	if testing.Short() {
		t.Skip("it searches for a known bug")
	}
	t.Parallel()
	out, _ := exec.CommandContext(t.Context(), "go", "run", ".", "coordinator", "run",
		"--until-failure", "--repeat", "100", "original.lab").CombinedOutput()
	if !regexp.MustCompile(`one-ring is broken: `).Match(out) {
		t.Errorf("want a broken ring in\n%s", out)
	}
}

// TestVariantReachesProcesses sets a wrong variant, which only a peer that has read it can refuse.
func TestVariantReachesProcesses(t *testing.T) {
	t.Parallel()
	out, _ := exec.CommandContext(t.Context(), "go", "run", ".", "coordinator", "run", "--runner", "process",
		"--set", "variant=other", "original.lab").CombinedOutput()
	if !regexp.MustCompile(`VARIANT is "other"`).Match(out) {
		t.Errorf("want a refused variant in\n%s", out)
	}
}

func TestCorrectedIsValid(t *testing.T) {
	t.Parallel()
	if out, err := exec.CommandContext(t.Context(), "go", "run", ".", "coordinator", "check", "corrected.lab").CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}
