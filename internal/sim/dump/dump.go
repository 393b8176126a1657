// Package dump describes the state of simulated machines as files for the user's own tools:
//
//	DIR/PEER/files/         the disk
//	DIR/PEER/core.PID       an unmodified process
//	DIR/PEER/syscalls.log   the calls of such processes
//
// Package host writes a dump while it reruns a seed, so the original run neither changes nor pays.
package dump

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// Index is the file that lists all cores of a peer, and all that was cut.
const Index = "index.txt"

// isDumped reports whether a dump has made the directory of a peer. The marker has the name of that
// directory, so a copy that the user has made does not count.
func isDumped(dir, name string) bool {
	text, _ := os.ReadFile(filepath.Join(dir, name, suite.DumpMarker))
	return string(text) == name
}

// Check returns an error if a dump of some peers would overwrite anything but an earlier dump.
func Check(dir string, peers []string) error {
	for _, name := range peers {
		path := filepath.Join(dir, name)
		switch info, err := os.Lstat(path); {
		case errors.Is(err, fs.ErrNotExist):
		case err != nil:
			return err
		case !info.IsDir() || !isDumped(dir, name):
			return fmt.Errorf("%s exists, and is not from an earlier dump; choose another directory", path)
		}
	}
	return nil
}

// Prepare deletes an earlier dump, and makes a private directory for each peer.
func Prepare(dir string, peers []string) error {
	if err := cmp.Or(Check(dir, peers), os.MkdirAll(dir, 0o700)); err != nil {
		return err
	}
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		if e.IsDir() && isDumped(dir, e.Name()) {
			err = cmp.Or(err, os.RemoveAll(filepath.Join(dir, e.Name())))
		}
	}
	for _, name := range peers {
		if err == nil {
			err = os.Mkdir(filepath.Join(dir, name), 0o700)
		}
		if err == nil {
			err = os.WriteFile(filepath.Join(dir, name, suite.DumpMarker), []byte(name), 0o600)
		}
		if err == nil { // a dump can hold secrets
			err = os.WriteFile(filepath.Join(dir, name, ".gitignore"), []byte("*\n"), 0o600)
		}
	}
	return err
}

// State is what a process was doing. An earlier one says more about a failure.
type State int

// The states of a process.
const (
	Looping State = iota
	Killed
	Running
	Exited
	RunningCommand // a command of the suite, and not the peer's program
)

// Core describes a core file.
type Core struct {
	Peer string
	// About is such as "server, killed by SIGSEGV at 1.2s".
	About string
	State State
	// At is the time of the core, and Busy the time that the process has spent in system calls.
	At, Busy time.Duration
	// GDB has the arguments with which gdb opens it.
	GDB []string
}

// Summary says what a dump has.
type Summary struct {
	Dir   string
	At    time.Duration // since the start of the run
	Cores []Core
	Cuts  []string // what the limits have left out
	// AbortedAt is the peer that ran last, if the host has aborted the run.
	AbortedAt string
}

// Sort puts the core first that is closest to a failure at some peers. Of running processes, that
// is the busiest, and so a server rather than the script that has started it.
func (s *Summary) Sort(failed []string) {
	rank := func(c Core) int {
		if slices.Contains(failed, c.Peer) || c.Peer == s.AbortedAt {
			return 0
		}
		return 1
	}
	slices.SortStableFunc(s.Cores, func(a, b Core) int {
		return cmp.Or(rank(a)-rank(b), cmp.Compare(a.State, b.State), cmp.Compare(b.At, a.At), cmp.Compare(b.Busy, a.Busy))
	})
}

// Shown is the argument of Lines for a terminal.
const Shown = 5

// Lines describes the dump, with at most limit cores and as many cuts.
func (s *Summary) Lines(limit int) []string {
	lines := []string{fmt.Sprintf("dumped the state at %.4fs to %s", s.At.Seconds(), s.Dir)}
	for _, c := range s.Cores[:min(limit, len(s.Cores))] {
		lines = append(lines, "  "+c.Peer+": "+c.About, "    gdb "+phrase.ShellWords(c.GDB...))
	}
	for _, cut := range s.Cuts[:min(limit, len(s.Cuts))] {
		lines = append(lines, "  cut: "+cut)
	}
	if max(len(s.Cores), len(s.Cuts)) > limit {
		lines = append(lines, "  the rest is in "+filepath.Join(s.Dir, "*", Index))
	}
	return phrase.Each(lines, phrase.Clean)
}
