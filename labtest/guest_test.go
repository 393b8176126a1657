package labtest

import (
	"os"
	"path/filepath"
	"testing"
)

func TestCallHasTheSameNameInEachProcess(t *testing.T) {
	name := func(dir string) string {
		call := nameCall(t, filepath.Join(dir, "001", "a.lab"))
		calls.Delete(call) // as in a new process
		return call
	}
	if a, b := name(filepath.Join(os.TempDir(), "TestX2596996162")), name(filepath.Join(os.TempDir(), "TestX403945577")); a != b {
		t.Errorf("temporary directories: got %q and %q, want one name", a, b)
	}
	if a, b := name("seed-100001"), name("seed-100002"); a == b {
		t.Errorf("fixed directories: got %q for both, want two names", a)
	}
	fixed := filepath.Join(os.TempDir(), "suites")
	want := name(fixed)
	t.Setenv("TMPDIR", "/elsewhere") // as in a guest
	if got := name(fixed); got != want {
		t.Errorf("with another TMPDIR: got %q, want %q", got, want)
	}
}
