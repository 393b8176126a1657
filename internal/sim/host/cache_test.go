package host

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/testkit/testfile"
)

// module returns a program of a few bytes, as package machine expects one: with a table, eight
// global variables and a name. Its function _start has this code.
func module(code string) string {
	section := func(id byte, body string) string { return string([]byte{id, byte(len(body))}) + body }
	return "\x00asm\x01\x00\x00\x00" + section(1, "\x01\x60\x00\x00") + section(3, "\x01\x00") +
		section(4, "\x01\x70\x00\x00") +
		section(6, "\x08"+strings.Repeat("\x7f\x01\x41\x00\x0b", 8)) + section(7, "\x01\x06_start\x00\x00") +
		section(10, "\x01"+string(rune(len(code)+2))+"\x00"+code+"\x0b") + section(0, "\x04name"+section(1, "\x01\x00\x0ewasm_pc_f_loop"))
}

// compiledFile returns the path of the only file in a cache directory.
func compiledFile(t *testing.T, dir string) string {
	t.Helper()
	var files []string
	err := filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() {
			files = append(files, path)
		}
		return err
	})
	if err != nil || len(files) != 1 {
		t.Fatalf("the cache has the files %v (error: %v), want one file", files, err)
	}
	return files[0]
}

// TestDamagedCache checks that damaged compiled code is replaced.
func TestDamagedCache(t *testing.T) {
	t.Parallel()
	for name, damage := range map[string]func([]byte) []byte{
		"empty":    func([]byte) []byte { return nil },
		"cut":      func(b []byte) []byte { return b[:len(b)/2] },
		"altered":  func(b []byte) []byte { b[len(b)/2] ^= 0xff; return b },
		"no magic": func(b []byte) []byte { b[0] = 'X'; return b },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := filepath.Join(t.TempDir(), "compiled")
			if _, err := New(t.Context(), write(t, module("")), dir); err != nil {
				t.Fatal(err)
			}
			file := compiledFile(t, dir)
			want, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			testfile.Write(t, file, damage(bytes.Clone(want)))
			if _, err := New(t.Context(), write(t, module("")), dir); err != nil {
				t.Fatal(err)
			}
			if got, err := os.ReadFile(compiledFile(t, dir)); err != nil || !bytes.Equal(got, want) {
				t.Errorf("the compiled code is still damaged: %v", err)
			}
		})
	}
}

// TestCacheBeyondRepair checks that the error says what to delete.
func TestCacheBeyondRepair(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "compiled")
	if _, err := New(t.Context(), write(t, module("")), dir); err != nil {
		t.Fatal(err)
	}
	file := compiledFile(t, dir)
	if err := os.Remove(file); err != nil {
		t.Fatal(err)
	}
	// Replace the compiled code with a directory. It has files, so it can be neither read nor deleted.
	if err := os.MkdirAll(filepath.Join(file, "dir"), 0o700); err != nil {
		t.Fatal(err)
	}
	testfile.Write(t, filepath.Join(file, "file"), "")
	if _, err := New(t.Context(), write(t, module("")), dir); err == nil || !strings.Contains(err.Error(), "delete the directory "+dir) {
		t.Errorf("got error %v, want advice to delete the directory %s", err, dir)
	}
}

// TestInvalidGuest checks that the error for an invalid guest does not blame the cache, and that
// files that another process is writing are not deleted.
func TestInvalidGuest(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "compiled")
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	growing := testfile.Write(t, filepath.Join(dir, "growing.1.tmp"), "")
	if _, err := New(t.Context(), write(t, strings.Replace(module(""), "\x41", "\x00", 1)), dir); err == nil || strings.Contains(err.Error(), "delete") {
		t.Errorf("got error %v, want an error that does not blame the cache", err)
	}
	if _, err := os.Stat(growing); err != nil {
		t.Error(err)
	}
}
