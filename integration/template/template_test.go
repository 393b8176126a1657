// Package template tests the module that "peerlab new" creates.
package template

import (
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"peerlab.example/peerlab/integration/program"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

// TestNew checks that the tests of a new module pass, and that its program can run the suite. Two
// test runs with the same seed must be equal, and a search in go test must find and shrink a failure.
func TestNew(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "greeter")
	run(t, "../..", program.Peerlab(t), "new", dir)
	if out, want := run(t, dir, "go", "test", "-vet=all", "-v", "."), "--- PASS: TestSuites/greeter/everybody_hears_alice"; !strings.Contains(out, want) {
		t.Errorf("want %q in\n%s", want, out)
	}
	run(t, dir, "go", "run", ".", "coordinator", "run", "--runner", "process", "greeter.lab")
	if testing.Short() { // the rest builds the WebAssembly simulation
		return
	}

	addSearches(t, dir)
	steps := regexp.MustCompile(`(?m)^ +ok .*`) // including their times
	var last []string
	for range 2 {
		out := run(t, dir, "go", "test", "-timeout", "30m", "-v", ".", "-run", "TestSuites", "-labseed", "7")
		found := steps.FindAllString(out, -1)
		if len(found) == 0 || last != nil && strings.Join(found, "\n") != strings.Join(last, "\n") {
			t.Fatalf("two runs with the same seed differ:\n%s\n\n%s", strings.Join(last, "\n"), out)
		}
		last = found
	}

	if out, want := run(t, dir, "go", "test", "-v", ".", "-run", "TestSearch/calm", "-labseeds", "3"), "3 seeds, 0 failed"; !strings.Contains(out, want) {
		t.Errorf("want %q in\n%s", want, out)
	}
	const regression = "seed 7 replay default\nneeds power-cuts\npeers alice bob\nall init\nlab kill alice torn\n"
	testfile.Write(t, filepath.Join(dir, "found.lab"), regression)
	if out, want := run(t, dir, "go", "test", "-v", ".", "-run", "TestSuites/found"), "7 seeds, 0 failed"; !strings.Contains(out, want) {
		t.Errorf("want %q in\n%s", want, out)
	}
	for suite, want := range map[string]string{
		"lossy":   `(?s)with 1 fault( instead of \d+)?, .*\n +lab +loss .* -labseed 1\n`,
		"never":   `never true in any run`,
		"vacuous": `has no verdict`,
	} {
		cmd := exec.CommandContext(t.Context(), "go", "test", ".", "-run", "TestSearch/"+suite)
		cmd.Dir = dir
		if out, err := cmd.CombinedOutput(); err == nil || !regexp.MustCompile(want).Match(out) {
			t.Errorf("%s: got error %v, want a failure with %q in\n%s", suite, err, want, out)
		}
	}
}

// run runs a program that must succeed, and returns its output.
func run(t *testing.T, dir, name string, args ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), name, args...)
	cmd.Dir = dir
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s %v: %v\n%s", name, args, err, out)
	}
	return string(out)
}

// addSearches adds a test that calls labtest.Explore, and its suites.
func addSearches(t *testing.T, dir string) {
	t.Helper()
	const begin = "peers alice bob\nall init\nlab chaos loss for 5s\n"
	for name, text := range map[string]string{
		"search_test.go": `package main
import ("testing"; "peerlab.example/peerlab/labtest")
func TestSearch(t *testing.T) { labtest.Explore(t, "*.search", labtest.Search{Seeds: 2}, newApp) }`,
		"calm.search":    begin,
		"lossy.search":   begin + "expect all event fault x 0",
		"never.search":   begin + "sometimes alice within 1s event shown",
		"vacuous.search": "peers alice bob\ninvariant at most 1 of all event shown\nall init",
	} {
		testfile.Write(t, filepath.Join(dir, name), text)
	}
}
