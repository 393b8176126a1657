// Package matrix tests each program with each runner and each ability. A cell either works, or
// "peerlab check" refuses it with advice that works.
//
// Runners that need a cluster or an engine run their accepted cells in the test package that starts
// one. That package calls Suite for each of Programs, and runs the suites with Member.
package matrix

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"peerlab.example/peerlab/integration/program"
	"peerlab.example/peerlab/internal/cli/coordinator"
	"peerlab.example/peerlab/internal/testcoord/suite"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

// sources is the directory with the programs, relative to the directory of any integration test.
const sources = "../matrix/testdata"

// elsewhere lists the runners whose accepted cells run in the test package of the same name.
var elsewhere = []string{"docker", "kubernetes"}

// Programs returns the names of the programs.
func Programs() (names []string) {
	for _, s := range subjects {
		names = append(names, s.name)
	}
	return names
}

// Member builds peerlab's own program with the command "call", as a static program, and returns its
// path. It is the coordinator of all suites, and the entry point of the image for the program "own".
func Member(t testing.TB) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "member")
	program.Static(t, sources+"/member", path)
	return path
}

// Suite writes a suite that sees the effect of each ability that a program has with a runner, and
// returns its path. It leaves out the abilities for which include returns false.
func Suite(t testing.TB, runner, program string, include func(suite.Ability) bool) string {
	t.Helper()
	runners := coordinator.Runners()
	r := runners[slices.IndexFunc(runners, func(r suite.Runner) bool { return r.Name == runner })]
	s := subjects[slices.Index(Programs(), program)]
	can, err := suite.Abilities(&s.spec, r)
	if err != nil {
		t.Fatal(err)
	}
	chosen := slices.DeleteFunc(slices.Clone(trials), func(tr trial) bool {
		return !slices.Contains(can, tr.ability) || !s.tries(tr.ability) || !include(tr.ability)
	})
	return filepath.Join(write(t, map[string][]string{"all.lab": slices.Concat(s.lines(chosen...))}), "all.lab")
}

// write puts suites into a new directory, and returns it. Each runner builds their programs in its own
// way.
func write(t testing.TB, files map[string][]string) string {
	t.Helper()
	from, err := filepath.Abs(sources)
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	files = maps.Clone(files)
	files["script.txt"] = []string{"call remember"}
	files["copy.txt"], files["copy.d/inner.txt"] = []string{"fresh"}, []string{"fresh"}
	if err := os.Mkdir(filepath.Join(dir, "copy.d"), 0o700); err != nil {
		t.Fatal(err)
	}
	programs := strings.NewReplacer("MEMBER", "'"+from+"/member'", "PLAIN", "'"+from+"/plain'")
	for file, lines := range files {
		text := programs.Replace(strings.Join(lines, "\n"))
		testfile.Write(t, filepath.Join(dir, file), text)
	}
	return dir
}
