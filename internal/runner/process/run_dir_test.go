package process

import (
	"os"
	"path/filepath"
	"testing"
)

// TestAbandonedDirs checks that a run removes the directories of killed runs, but no others.
func TestAbandonedDirs(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("TMPDIR", dir)
	t.Setenv("TMP", dir) // for Windows
	begin := func() *runDir {
		t.Helper()
		m, err := newRunDir(false)
		if err != nil {
			t.Fatal(err)
		}
		if err := os.MkdirAll(m.peerPath("alice", "state"), 0o700); err != nil {
			t.Fatal(err)
		}
		return m
	}
	left := func(want int) {
		t.Helper()
		if found, _ := filepath.Glob(filepath.Join(dir, "*")); len(found) != want {
			t.Errorf("got directories %q, want %d", found, want)
		}
	}
	killed, running := begin(), begin()
	if err := killed.lock.Close(); err != nil { // as the system does when a run is killed
		t.Fatal(err)
	}
	next := begin()
	left(2)
	for _, m := range []*runDir{running, next} {
		if err := m.close(); err != nil {
			t.Error(err)
		}
	}
	left(0)
}
