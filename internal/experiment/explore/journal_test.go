package explore

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"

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
	want := search(CreateJournal)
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
	if _, err := OpenJournal(path, cfg, Origin{Suite: "s"}); err == nil || !strings.Contains(err.Error(), "another build") {
		t.Errorf("got error %v", err)
	}
}
