package main

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

func TestSuite(t *testing.T) {
	t.Parallel()
	program := filepath.Join(t.TempDir(), "serf")
	if out, err := exec.CommandContext(t.Context(), "go", "build", "-o", program, ".").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	for name, flags := range map[string]string{
		"processes":  "serf.lab --runner process",
		"fast":       "serf.lab --fast --seed 1 --verify",
		"simulation": "serf.lab --runner sim --seed 1 --verify",
		"no route":   "testdata/unreachable.lab --runner sim --seed 1",
	} {
		t.Run(name, func(t *testing.T) {
			if testing.Short() && strings.Contains(flags, "--runner sim") {
				t.Skip("it builds the WebAssembly simulation")
			}
			t.Parallel()
			args := append([]string{"coordinator", "run"}, strings.Fields(flags)...)
			if out, err := exec.CommandContext(t.Context(), program, args...).CombinedOutput(); err != nil {
				t.Errorf("%v\n%s", err, out)
			}
		})
	}
}
