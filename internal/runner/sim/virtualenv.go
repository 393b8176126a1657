package sim

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"peerlab.example/peerlab/internal/system/proctree"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// This file gives shell scripts the virtual environments of Python that they would use in a real
// run. Without them, a script would silently get the system's Python. Suites without a shell get
// only what they name, so that their runs do not depend on which environment is active.

var shells = []string{"sh", "ash", "bash", "dash", "ksh", "zsh"}

// startsShell reports whether a suite runs a shell of this computer, or a script for one.
func (s *Simulator) startsShell(of *suite.Suite) bool {
	lacksImage := func(peer string) bool { return !of.SimulatesImage(peer) }
	if !slices.ContainsFunc(of.Peers, lacksImage) {
		return false
	}
	for _, name := range of.Programs() {
		for e := s.unmodified(of, name); e != nil; e = e.interpreter {
			if slices.Contains(shells, filepath.Base(e.file)) || proctree.IsBareScript(e.file) {
				return true
			}
		}
	}
	return false
}

// addVirtualEnvs adds the active environment, and those that a script can activate.
func (v *hostView) addVirtualEnvs(of *suite.Suite) {
	if python := virtualEnvPython(of, "python3"); python != nil {
		v.addProgram(python)
	}
	// Even a copy of "activate" puts the host path of its environment into PATH.
	for _, script := range activateScripts(of) {
		bin := withoutLinks(filepath.Dir(script))
		if python := virtualEnvPython(of, filepath.Join(bin, "python3")); python != nil {
			v.addFile(python.file, python.file)
		}
	}
}

// virtualEnvPython finds an interpreter. It returns nil unless that is in a virtual environment.
func virtualEnvPython(of *suite.Suite, name string) *executable {
	python, err := findExecutable(name, of.ProgramDir())
	if err != nil || !isPublic(filepath.Join(filepath.Dir(python.file), "..", "pyvenv.cfg")) {
		return nil
	}
	return python
}

// activateScripts returns the host paths of the files "activate" that the machines get from "files"
// and "visible" lines. A visible directory may be huge, so only its top is searched.
func activateScripts(of *suite.Suite) (scripts []string) {
	add := func(file string) {
		if filepath.Base(file) == "activate" {
			scripts = append(scripts, file)
		}
	}
	for _, p := range of.Project {
		for _, e := range p.Entries {
			add(e.From)
		}
	}
	for _, named := range of.Visible {
		if named.IsProgram() {
			continue
		}
		add(named.Name)
		for _, pattern := range []string{"bin/activate", "*/bin/activate"} {
			found, _ := fs.Glob(os.DirFS(named.Name), pattern) // fails only for a wrong pattern
			for _, name := range found {
				if isPublic(filepath.Join(named.Name, name, "..", "..")) { // a private environment stays hidden
					add(filepath.Join(named.Name, name))
				}
			}
		}
	}
	return scripts
}
