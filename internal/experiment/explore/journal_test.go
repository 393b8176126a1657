package explore

import (
	"context"
	"errors"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

// A kill or a full disk can cut a journal anywhere.
func TestResumeFromAnyByte(t *testing.T) {
	t.Parallel()
	path, cfg := filepath.Join(t.TempDir(), "journal"), mixed(t)
	cfg.First, cfg.Last = 5, 24
	search := func(open func(string, Config, Origin) (*Journal, error)) string {
		var err error
		if cfg.Journal, err = open(path, cfg, origin); err != nil {
			t.Fatal(err)
		}
		found, err := Run(t.Context(), cfg)
		if err := errors.Join(err, cfg.Journal.Close()); err != nil {
			t.Fatal(err)
		}
		return describe(found)
	}
	want := search(func(path string, cfg Config, from Origin) (*Journal, error) {
		return NewJournal(path, cfg, from, func() error { return nil }), nil
	})
	whole := testfile.Read(t, path)
	for size := len(whole); size > strings.IndexByte(whole, '\n'); size -= 997 {
		testfile.Write(t, path, whole[:size])
		if got := search(OpenJournal); got != want {
			t.Fatalf("after %d bytes: got\n%s\nwant\n%s", size, got, want)
		}
		if lines := strings.Count(testfile.Read(t, path), "\n"); lines != 21 {
			t.Fatalf("after %d bytes: got %d lines, want one for each seed, and the head", size, lines)
		}
	}
	if _, err := OpenJournal(path, cfg, Origin{Suite: "s"}); err == nil || !strings.Contains(err.Error(), "a different build") {
		t.Errorf("got error %v", err)
	}
}

func TestJournalOfRunsThatDoNotEnd(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		err     error
		cleared bool
		kept    int
	}{
		{errors.New("the port is taken"), false, 0},
		{&sim.AbortError{Cause: sim.OutOfMemory, Why: "fatal error: out of memory"}, true, 0},
		{&sim.AbortError{Why: "panic: write log: " + syscall.ENOSPC.Error()}, true, 0},
		{&sim.AbortError{Why: "panic: boom"}, true, 1},
	} {
		path, cfg := filepath.Join(t.TempDir(), "journal"), mixed(t)
		cleared, kept := false, 0
		cfg.First, cfg.Last = 1, 1
		cfg.Run = func(context.Context, *sim.Spec) (*record.Run, error) { return nil, tt.err }
		cfg.Journal = NewJournal(path, cfg, origin, func() error { cleared = true; return nil })
		_, _ = Run(t.Context(), cfg)
		_ = cfg.Journal.Close()
		if j, err := OpenJournal(path, cfg, origin); err == nil {
			kept, _ = j.Earlier()
			_ = j.Close()
		}
		if cleared != tt.cleared || kept != tt.kept {
			t.Errorf("%v: cleared %t and kept %d runs, want %t and %d", tt.err, cleared, kept, tt.cleared, tt.kept)
		}
	}
}
