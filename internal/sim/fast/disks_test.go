package fast

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/system/disk"
	"peerlab.example/peerlab/internal/testcoord/suite"
	"peerlab.example/peerlab/internal/testkit/notes"
)

// TestFilesOfApplications runs a suite with files on the real disk.
func TestFilesOfApplications(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("TMPDIR", dir)
	t.Setenv("TMP", dir) // for Windows
	src, err := os.ReadFile("../../testkit/notes/testdata/notes.lab")
	if err != nil {
		t.Fatal(err)
	}
	runners := []suite.Runner{{Name: sim.RunnerName, Can: []suite.Ability{suite.CanKill, suite.CanRestart}}}
	spec := &sim.Spec{Sources: [][]byte{src}, Runners: runners, Seed: 1, Latency: "lan", Gossip: "fast"}
	book := record.New(record.Run{})
	runInBubble(t, func() {
		if _, err := runSpec(spec, []func() app.App{func() app.App { return notes.New() }}, book.Write); err != nil {
			t.Error(err)
		}
	})
	if run := book.Run(); !run.OK() || !run.Over {
		t.Errorf("the run failed: %+v", run.Failures())
	}
	if left, err := os.ReadDir(os.TempDir()); err != nil || len(left) > 0 {
		t.Error("files are left", left, err)
	}
}

// TestBreakDisk breaks a disk, which needs root on Linux. Other users get an error that says so.
func TestBreakDisk(t *testing.T) {
	t.Parallel()
	of, err := suite.Parse("x.lab", []byte("lab disk alice full"), suite.Options{Table: &command.Table{}})
	if err != nil {
		t.Fatal(err)
	}
	s := &simulation{root: t.TempDir(), machines: map[string]*peerMachine{"alice": {}}, suite: of}
	s.machines["alice"].sim, s.machines["alice"].name = s, "alice"
	defer func() {
		if err := s.disks.Close(); err != nil {
			t.Error(err)
		}
	}()
	write := func() error {
		dir := s.dir("alice")
		return errors.Join(os.MkdirAll(dir, 0o700), os.WriteFile(filepath.Join(dir, "x"), make([]byte, 10_000), 0o600))
	}
	if err := write(); err != nil {
		t.Fatal(err)
	}
	if err := s.Machine("alice").SetDisk("full"); disk.Check() != nil {
		if err == nil || !strings.Contains(err.Error(), "disk faults need root on Linux, or --runner sim without --fast") {
			t.Errorf("got %v, want an error that says what is needed", err)
		}
	} else if err := errors.Join(err, os.WriteFile(filepath.Join(s.dir("alice"), "y"), make([]byte, 10_000), 0o600)); !errors.Is(err, syscall.ENOSPC) {
		t.Errorf("write to a full disk: got %v, want %v", err, syscall.ENOSPC)
	}
	if err := errors.Join(s.Machine("alice").Wipe(), write()); err != nil {
		t.Errorf("the disk is still broken for a new peer: %v", err)
	}
}
