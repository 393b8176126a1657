package cli

import (
	"path/filepath"
	"strings"
	"testing"
)

func TestDataDir(t *testing.T) {
	t.Parallel()
	root := filepath.Join(t.TempDir(), "data")
	newDirs := func() *dataDirs { return &dataDirs{flags: &peerFlags{data: root}} }
	first, second := newDirs(), newDirs()
	dir, err := first.appDir("raft")
	if want := filepath.Join(root, "raft"); err != nil || dir != want {
		t.Fatalf("the directory is %q (%v), want %q", dir, err, want)
	}
	if _, err := second.appDir("raft"); err == nil || !strings.Contains(err.Error(), "another peer uses "+root+"; choose another directory with --data") {
		t.Errorf("got error %v for a directory that another peer uses, want a hint to use --data", err)
	}
	if err := first.close(); err != nil {
		t.Error(err)
	}
	if _, err := second.appDir("raft"); err != nil {
		t.Error("the directory of an ended peer cannot be used:", err)
	}
	if err := second.close(); err != nil {
		t.Error(err)
	}
}
