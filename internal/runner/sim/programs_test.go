package sim

import (
	"os"
	"path/filepath"
	"testing"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/testcoord/lab"
	"peerlab.example/peerlab/internal/testcoord/suite"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

// project returns a directory with the directory app, which has a program in Go, a script and a file.
func project(t *testing.T) string {
	dir := t.TempDir()
	for name, text := range map[string]string{"main.go": "package main", "run": "#!/bin/sh", "a.conf": ""} {
		testfile.Write(t, filepath.Join(dir, "app", name), text)
	}
	return dir
}

// moved returns the spec of a suite with a header.
func moved(t *testing.T, file, header string) *sim.Spec {
	t.Helper()
	options := suite.Options{Table: &command.Table{}, Runners: []suite.Runner{sim.WebAssembly.Abilities()}, Runner: sim.RunnerName}
	of, err := suite.Parse(file, []byte(header+"\npeers alice\nlab sleep 1s\n"), options)
	if err != nil {
		t.Fatal(err)
	}
	spec := &sim.Spec{}
	new(Simulator).mapPaths(spec, of)
	return spec
}

func TestWorkingDirDoesNotMatter(t *testing.T) {
	dir := project(t)
	for from, file := range map[string]string{".": "app/a.lab", "app": "a.lab"} {
		t.Chdir(filepath.Join(dir, from))
		got := moved(t, filepath.FromSlash(file), "program . a.conf -c=./a.conf").Program.Start.String()
		if want := "/bin/main0 a.conf -c=/suite/1/a.conf"; got != want {
			t.Errorf("%s: got %q, want %q", file, got, want)
		}
	}
}

func TestScriptStandsOnlyForNodes(t *testing.T) {
	file := filepath.Join(project(t), "app", "a.lab")
	for header, want := range map[string]string{"program ./run": "app", "program ./run\nready GET http://localhost/": "run"} {
		if got := filepath.Base(moved(t, file, header).Named[0].From); got != want {
			t.Errorf("%q: got %s, want %s", header, got, want)
		}
	}
}

func TestSumOfFiles(t *testing.T) {
	file := filepath.Join(project(t), "app", "run")
	sum := func(peer string, mode os.FileMode) string {
		s := &Simulator{Fast: true}
		defer s.Close()
		if err := os.Chmod(file, mode); err != nil {
			t.Fatal(err)
		}
		spec := sim.Spec{Engine: sim.OneProcess, Named: []sim.NamedFile{{Path: "/data/run", From: file, Peer: peer}}}
		sum, err := s.Sum(t.Context(), &lab.Setup{Say: t.Logf}, spec)
		if err != nil {
			t.Fatal(err)
		}
		return sum
	}
	first := sum("alice", 0o644)
	if sum("alice", 0o664) != first {
		t.Error("the umask changes the sum")
	}
	if sum("alice", 0o444) == first {
		t.Error("a read-only file has the same sum")
	}
	if sum("bob", 0o644) == first {
		t.Error("a file of another peer has the same sum")
	}
}
