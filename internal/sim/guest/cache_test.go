package guest

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"
)

// wasm is the beginning of a guest, which is all that Find checks.
var wasm = []byte("\x00asm, and so on")

// cacheOf returns a Config and the text that it shows to the user.
func cacheOf(dir string) (*Config, *strings.Builder) {
	said := &strings.Builder{}
	say := func(format string, args ...any) { _, _ = fmt.Fprintf(said, format+"\n", args...) }
	self, _ := os.Executable()
	return &Config{Cache: dir, Say: say, executable: self}, said
}

// find returns a guest as if it were embedded in this program.
func find(t *testing.T, c *Config, wasm []byte) (*Guest, error) {
	t.Helper()
	g, err := c.guest(t.Context(), sumOf(wasm), func() ([]byte, error) { return wasm, nil })
	if err != nil {
		return nil, err
	}
	t.Cleanup(g.Close)
	return g, c.announce(t.Context(), g, compiling)
}

func write(t *testing.T, data []byte, path ...string) string {
	t.Helper()
	file := filepath.Join(path...)
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(file, data, 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

// TestCompilingIsAnnounced checks that a folder without compiled code does not count as compiled.
func TestCompilingIsAnnounced(t *testing.T) {
	t.Parallel()
	c, said := cacheOf(t.TempDir())
	announced := func() bool {
		t.Helper()
		said.Reset()
		if _, err := find(t, c, wasm); err != nil {
			t.Fatal(err)
		}
		return strings.Contains(said.String(), "compiling the guest")
	}
	g, err := find(t, c, wasm)
	if err != nil {
		t.Fatal(err)
	}
	write(t, nil, g.Compiled, "wazero", "half.1.tmp")
	if !announced() {
		t.Error("after a failed compilation, the next one is not announced")
	}
	write(t, nil, g.Compiled, "wazero", "whole")
	if announced() {
		t.Error("a compilation is announced for a compiled guest")
	}
}

// TestReadOnlyCache checks that a complete cache may be read-only, and that the error for an
// incomplete one is helpful.
func TestReadOnlyCache(t *testing.T) {
	t.Parallel()
	if runtime.GOOS == "windows" || os.Geteuid() == 0 {
		t.Skip("this user can write to read-only folders")
	}
	c, _ := cacheOf(t.TempDir())
	g, err := find(t, c, wasm)
	if err != nil {
		t.Fatal(err)
	}
	write(t, nil, g.Compiled, "wazero", "whole")
	protect := func(mode fs.FileMode) {
		for _, dir := range []string{g.Compiled, filepath.Dir(g.File), c.Cache} {
			if err := os.Chmod(dir, mode); err != nil {
				t.Fatal(err)
			}
		}
	}
	protect(0o500)
	defer protect(0o700)
	if _, err := find(t, c, wasm); err != nil {
		t.Error(err)
	}
	protect(0o700)
	if err := os.Remove(filepath.Join(g.Compiled, "wazero", "whole")); err != nil {
		t.Fatal(err)
	}
	protect(0o500)
	for _, guest := range [][]byte{wasm, []byte("\x00asm, and another one")} {
		if _, err := find(t, c, guest); !errors.Is(err, fs.ErrPermission) || !strings.Contains(err.Error(), "XDG_CACHE_HOME") {
			t.Errorf("guest %q: got %v, want a permission error that names XDG_CACHE_HOME", guest, err)
		}
	}
}

// TestNoCache checks that the error for a missing cache folder says how to choose another.
func TestNoCache(t *testing.T) {
	t.Parallel()
	c, said := cacheOf(filepath.Join(write(t, nil, t.TempDir(), "file"), "cache"))
	_, found := find(t, c, wasm)
	_, built := c.find(t.Context(), embeddedFor)
	for _, err := range []error{found, built} {
		if err == nil || !strings.Contains(err.Error(), "XDG_CACHE_HOME") {
			t.Errorf("got %v, want an error that names XDG_CACHE_HOME", err)
		}
	}
	if said.Len() > 0 {
		t.Errorf("the user was told %q, want nothing", said)
	}
}

// TestPrune checks that the least recently used folders are deleted first, but none that is needed.
func TestPrune(t *testing.T) {
	t.Parallel()
	c, _ := cacheOf(t.TempDir())
	var held []*folder
	for range 2 { // like two processes
		f, err := c.hold(t.Context(), "wasm-held")
		if err != nil {
			t.Fatal(err)
		}
		held = append(held, f)
	}
	for name, age := range map[string]time.Duration{
		"wasm-new": 0, "host-recent": time.Minute, "wasm-older": 2 * time.Minute, "program-running": time.Hour,
		"program-old": 3 * time.Hour, "guest-old": 4 * time.Hour, "wasm-held": 5 * time.Hour, "another": 6 * time.Hour,
	} {
		write(t, make([]byte, 100), c.Cache, name, compiledFolder, "wazero", "code")
		if err := os.Chtimes(filepath.Join(c.Cache, name), time.Time{}, time.Now().Add(-age)); err != nil {
			t.Fatal(err)
		}
	}
	check := func(limit int64, want string) {
		t.Helper()
		c.prune(t.Context(), limit)
		var got []string
		for _, dir := range subfolders(c.Cache) {
			got = append(got, filepath.Base(dir))
		}
		if strings.Join(got, " ") != want {
			t.Errorf("with %d bytes: got %v, want %v", limit, got, want)
		}
	}
	check(700, "another guest-old host-recent program-old program-running wasm-held wasm-new wasm-older")
	check(699, "another host-recent program-old program-running wasm-held wasm-new wasm-older")
	check(400, "another host-recent program-running wasm-held wasm-new")
	held[0].release()
	check(0, "another program-running wasm-held")
	held[1].release()
	check(0, "another program-running")
}

// TestRoomForCompiledCode checks that old guests go before a new one is compiled.
func TestRoomForCompiledCode(t *testing.T) {
	t.Parallel()
	c, _ := cacheOf(t.TempDir())
	old := write(t, nil, c.Cache, "wasm-old", compiledFolder, "wazero", "code")
	if err := os.Truncate(old, cacheLimit-2*int64(len(wasm))); err != nil { // takes no room on the disk
		t.Fatal(err)
	}
	g, err := find(t, c, wasm)
	if err != nil {
		t.Fatal(err)
	}
	if exists(old) || !exists(g.File) {
		t.Errorf("the cache has %v, want only the new guest", c.entries())
	}
}

// TestInvalidGuestFile checks that Find returns a FileError and caches nothing.
func TestInvalidGuestFile(t *testing.T) {
	t.Parallel()
	c, _ := cacheOf(t.TempDir())
	dir := t.TempDir()
	for _, file := range []string{filepath.Join(dir, "none"), dir, write(t, []byte("\x7fELF"), dir, "program"), write(t, nil, dir, "empty")} {
		c.File = file
		_, err := Find(t.Context(), *c)
		if wrong := (*FileError)(nil); !errors.As(err, &wrong) {
			t.Errorf("%s: got %v, want a FileError", file, err)
		}
	}
	if entries, err := os.ReadDir(c.Cache); err != nil || len(entries) > 0 {
		t.Errorf("the cache has %v (error %v), want nothing", entries, err)
	}
	c.File, c.Tests = write(t, wasm, dir, "guest"), true
	g, err := Find(t.Context(), *c)
	if err != nil {
		t.Fatal(err)
	}
	defer g.Close()
	if got, err := os.ReadFile(g.File); err != nil || !bytes.Equal(got, wasm) {
		t.Errorf("got the guest %q (error %v), want %q", got, err, wasm)
	}
}
