//go:build unix

package process

import (
	"errors"
	"io/fs"
	"os"
	"testing"

	"peerlab.example/peerlab/internal/testcoord/lab"
	"peerlab.example/peerlab/internal/testcoord/suite"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

// openProject returns a new project with some files, and a machine with a copy of it.
func openProject(t *testing.T, files ...string) (dir string, m *machine) {
	t.Helper()
	dir = t.TempDir()
	for _, name := range files {
		testfile.Write(t, dir+"/"+name, "old")
	}
	s, err := suite.Parse(dir+"/a.lab", []byte("peers alice\nfiles .\n"), suite.Options{Table: table(nil)})
	if err != nil {
		t.Fatal(err)
	}
	all := NewMachines(&lab.Job{Setup: &lab.Setup{}, Suite: s}, nil)
	if err := all.Open(t.Context(), lab.Plan{}); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = all.Close(t.Context(), false) })
	return dir, &machine{all, "alice"}
}

func TestRebuildUpdatesCopies(t *testing.T) {
	dir, m := openProject(t, "main.py", "state", "gone/a.py", "lib")
	if err := errors.Join(os.RemoveAll(dir+"/gone"), os.Remove(dir+"/lib")); err != nil {
		t.Fatal(err)
	}
	testfile.Write(t, dir+"/main.py", "edited")
	testfile.Write(t, dir+"/lib/b.py", "added")
	testfile.Write(t, m.dir()+"/state", "own")
	testfile.Write(t, m.dir()+"/gone/data", "own")
	check := func(err error, files map[string]string) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		for name, want := range files {
			if got := testfile.Read(t, m.dir(), name); got != want {
				t.Errorf("%s: got %q, want %q", name, got, want)
			}
		}
		if _, err := os.Stat(m.dir() + "/gone/a.py"); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("the deleted file: got %v, want that it does not exist", err)
		}
	}
	err := m.job.Rebuild(t.Context())
	check(err, map[string]string{"main.py": "edited", "lib/b.py": "added", "state": "own", "gone/data": "own"})
	check(m.Wipe(), map[string]string{"main.py": "edited", "lib/b.py": "added", "state": "old"})
}

func TestRebuildSparesOriginalsBehindALink(t *testing.T) {
	dir, m := openProject(t, "lib/a.py")
	if err := errors.Join(os.RemoveAll(m.dir()+"/lib"), os.Symlink(dir+"/lib", m.dir()+"/lib")); err != nil {
		t.Fatal(err)
	}
	testfile.Write(t, dir+"/lib/a.py", "edited")
	err := m.job.Rebuild(t.Context())
	if got := testfile.Read(t, dir, "lib/a.py"); err == nil || got != "edited" {
		t.Errorf("got the error %v and the original %q, want an error and no change", err, got)
	}
}
