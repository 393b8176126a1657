package dump

import (
	"os"
	"path/filepath"
	"testing"

	"peerlab.example/peerlab/internal/testkit/testfile"
)

func TestPrepareDeletesOnlyAnEarlierDump(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	if err := Prepare(dir, []string{"alice", "bob", "carol"}); err != nil {
		t.Fatal(err)
	}
	if err := os.Rename(filepath.Join(dir, "carol"), filepath.Join(dir, "saved")); err != nil {
		t.Fatal(err)
	}
	stays := map[string]bool{"alice/core.1": false, "bob/core.2": false, "saved/core.3": true, "notes": true}
	for name := range stays {
		testfile.Write(t, filepath.Join(dir, name), "")
	}
	for peer, wantOK := range map[string]bool{"saved": false, "notes": false, "alice": true} {
		if err := Prepare(dir, []string{peer}); (err == nil) != wantOK {
			t.Errorf("peer %s: got error %v, want success: %t", peer, err, wantOK)
		}
	}
	for name, want := range stays {
		if _, err := os.Stat(filepath.Join(dir, name)); (err == nil) != want {
			t.Errorf("%s: got error %v, want it to stay: %t", name, err, want)
		}
	}
}
