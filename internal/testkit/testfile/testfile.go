// Package testfile reads and writes the files of tests. Any error ends the test.
//
//	suite := testfile.Temp(t, "one.lab", "peers alice bob\n")
package testfile

import (
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// Read returns the content of the file whose path has these elements.
func Read(t testing.TB, path ...string) string {
	t.Helper()
	data, err := os.ReadFile(filepath.Join(path...))
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

// Write writes a file, creates its directories if necessary, and returns path. Only the owner may use them.
func Write[T string | []byte](t testing.TB, path string, content T) string {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// Temp writes a file into a new temporary directory, and returns its path.
func Temp[T string | []byte](t testing.TB, name string, content T) string {
	t.Helper()
	return Write(t, filepath.Join(t.TempDir(), name), content)
}

// WantMode checks that a file exists and has these permission bits. Windows has no such bits.
func WantMode(t testing.TB, path string, want os.FileMode) {
	t.Helper()
	info, err := os.Stat(path)
	if err != nil {
		t.Fatal(err)
	}
	if got := info.Mode().Perm(); got != want && runtime.GOOS != "windows" {
		t.Errorf("%s has mode %v, want %v", path, got, want)
	}
}

// Golden checks that a file has the current text. If update is set, it writes the file instead.
func Golden(t testing.TB, path, current string, update bool) {
	t.Helper()
	if update {
		Write(t, path, current)
	} else if d := cmp.Diff(Read(t, path), current); d != "" {
		t.Errorf("%s is out of date; run task generate for a page, or this test with -update (-file +now):\n%s", path, d)
	}
}
