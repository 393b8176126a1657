package main

import (
	"os/exec"
	"testing"

	"peerlab.example/peerlab/integration/program"
)

// TestOwnTransports checks that the libraries run unmodified in machines, that faults reach their
// sockets, and that two runs are the same.
func TestOwnTransports(t *testing.T) {
	cmd := exec.Command(program.Build(t, ".", program.Simulates),
		"coordinator", "run", "--runner", "sim", "--seed", "1", "--verify", "split.lab")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
}
