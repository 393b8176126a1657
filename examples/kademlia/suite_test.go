package main

import (
	"os/exec"
	"strings"
	"testing"

	"peerlab.example/peerlab/labtest"
)

func TestSuites(t *testing.T) { labtest.Run(t, "*.lab", newKademlia) }

func TestChaosFindsThePermanentPartition(t *testing.T) {
	if testing.Short() {
		t.Skip("it searches for a known bug")
	}
	const search = "run . coordinator explore --seeds 1..200 --until-failure --shrink 0 --set rejoin=no chaos.lab"
	out, err := exec.CommandContext(t.Context(), "go", strings.Fields(search)...).CombinedOutput()
	if err == nil || !strings.Contains(string(out), "was not found in") {
		t.Errorf("got error %v, want a node that is not found:\n%s", err, out)
	}
}
