package atomicfile

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"testing"
)

func TestWrite(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	path := filepath.Join(dir, "file")
	for _, tt := range []struct {
		mode fs.FileMode
		sync bool
		text string
	}{
		{0o600, false, "one"},
		{0o640, true, "two"},
	} {
		if err := Write(path, tt.mode, tt.sync, []byte(tt.text)); err != nil {
			t.Error(err)
		}
		data, err := os.ReadFile(path)
		info, err2 := os.Stat(path)
		if err != nil || err2 != nil || string(data) != tt.text || runtime.GOOS != "windows" && info.Mode().Perm() != tt.mode {
			t.Errorf("read: %v; stat: %v; got %q with mode %v, want %q with mode %v", err, err2, data, info.Mode(), tt.text, tt.mode)
		}
		if all, err := os.ReadDir(dir); err != nil || len(all) != 1 {
			t.Errorf("%v: files are left: %v", err, all)
		}
	}
	if err := Write(filepath.Join(dir, "none", "file"), 0o600, false, nil); !errors.Is(err, fs.ErrNotExist) {
		t.Error(err)
	}
	subdir := filepath.Join(dir, "subdir")
	if err := os.Mkdir(subdir, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := Write(subdir, 0o600, false, nil); err == nil {
		t.Error("a directory was replaced")
	}
	if all, err := os.ReadDir(dir); err != nil || len(all) != 2 {
		t.Errorf("%v: files are left: %v", err, all)
	}
}

func TestMkdirAll(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "a", "b")
	for range 2 {
		if err := MkdirAll(dir, 0o700); err != nil {
			t.Error(err)
		}
	}
	if info, err := os.Stat(dir); err != nil || !info.IsDir() {
		t.Errorf("got %v, error %v", info, err)
	}
	file := filepath.Join(dir, "file")
	if err := Write(file, 0o600, true, nil); err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{file, filepath.Join(file, "below")} {
		if err := MkdirAll(path, 0o700); err == nil {
			t.Errorf("%s: a file was taken for a directory", path)
		}
	}
}
