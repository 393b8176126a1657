package gobuild

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

var wasm = []byte("\x00asm, and so on")

// cacheOf returns a Builder and the text that it shows to the user.
func cacheOf(dir string) (Builder, *strings.Builder) {
	said := &strings.Builder{}
	say := func(format string, args ...any) { _, _ = fmt.Fprintf(said, format+"\n", args...) }
	return Builder{Cache: dir, Say: say}, said
}

// put puts a module into the cache, and prepares its compilation.
func put(t *testing.T, c Builder, wasm []byte) (*Built, error) {
	t.Helper()
	p, err := c.Put(t.Context(), Target{Arch: "wasm"}, Sum(wasm), func() ([]byte, error) { return wasm, nil })
	if err != nil {
		return nil, err
	}
	t.Cleanup(p.Close)
	_, err = p.Compiled(t.Context(), "compiling the guest")
	return p, err
}

func setAge(t *testing.T, path string, age time.Duration) {
	t.Helper()
	if err := os.Chtimes(path, time.Time{}, time.Now().Add(-age)); err != nil {
		t.Fatal(err)
	}
}

// TestCompilingIsAnnounced checks that a directory without compiled code does not count as compiled.
func TestCompilingIsAnnounced(t *testing.T) {
	t.Parallel()
	c, said := cacheOf(t.TempDir())
	announced := func() bool {
		t.Helper()
		said.Reset()
		if _, err := put(t, c, wasm); err != nil {
			t.Fatal(err)
		}
		return strings.Contains(said.String(), "compiling the guest")
	}
	g, err := put(t, c, wasm)
	if err != nil {
		t.Fatal(err)
	}
	testfile.Write(t, filepath.Join(g.dir(), compiledDir, "wazero", "half.1.tmp"), "")
	if !announced() {
		t.Error("after a failed compilation, the next one is not announced")
	}
	testfile.Write(t, filepath.Join(g.dir(), compiledDir, "wazero", "whole"), "")
	if announced() {
		t.Error("a compilation is announced for a compiled guest")
	}
}

// TestReadOnlyCache checks that a complete cache may be read-only, and that the error for an
// incomplete one is helpful.
func TestReadOnlyCache(t *testing.T) {
	t.Parallel()
	if runtime.GOOS == "windows" || os.Geteuid() == 0 {
		t.Skip("this user can write to read-only directories")
	}
	c, _ := cacheOf(t.TempDir())
	g, err := put(t, c, wasm)
	if err != nil {
		t.Fatal(err)
	}
	testfile.Write(t, filepath.Join(g.dir(), compiledDir, "wazero", "whole"), "")
	protect := func(mode fs.FileMode) {
		for _, dir := range []string{filepath.Join(g.dir(), compiledDir), g.dir(), c.Cache} {
			if err := os.Chmod(dir, mode); err != nil {
				t.Fatal(err)
			}
		}
	}
	protect(0o500)
	defer protect(0o700)
	if _, err := put(t, c, wasm); err != nil {
		t.Error(err)
	}
	protect(0o700)
	if err := os.Remove(filepath.Join(g.dir(), compiledDir, "wazero", "whole")); err != nil {
		t.Fatal(err)
	}
	protect(0o500)
	for _, guest := range [][]byte{wasm, []byte("\x00asm, and another one")} {
		if _, err := put(t, c, guest); !errors.Is(err, fs.ErrPermission) || !strings.Contains(err.Error(), "XDG_CACHE_HOME") {
			t.Errorf("guest %q: got %v, want a permission error that names XDG_CACHE_HOME", guest, err)
		}
	}
}

// TestNoCache checks that the error for a missing cache directory says how to choose another.
func TestNoCache(t *testing.T) {
	t.Parallel()
	c, said := cacheOf(filepath.Join(testfile.Temp(t, "file", ""), "cache"))
	_, found := put(t, c, wasm)
	_, built := c.Again(t.Context(), Own{Binary: Self()}, Target{})
	for _, err := range []error{found, built} {
		if err == nil || !strings.Contains(err.Error(), "XDG_CACHE_HOME") {
			t.Errorf("got %v, want an error that names XDG_CACHE_HOME", err)
		}
	}
	if said.Len() > 0 {
		t.Errorf("the user was told %q, want nothing", said)
	}
}

// TestPrune checks that the least recently used directories are deleted first, but none that is needed.
func TestPrune(t *testing.T) {
	t.Parallel()
	c, _ := cacheOf(t.TempDir())
	var held []*Built
	for range 2 { // like two processes
		f, err := c.hold(t.Context(), filepath.Join(c.Cache, "wasm-held", module.file))
		if err != nil {
			t.Fatal(err)
		}
		held = append(held, f)
	}
	for name, age := range map[string]time.Duration{
		"wasm-new": 0, "host-recent": time.Minute, "wasm-older": 2 * time.Minute, "program-running": time.Hour,
		"program-old": 3 * time.Hour, "guest-old": 4 * time.Hour, "wasm-held": 5 * time.Hour, "another": 6 * time.Hour,
	} {
		testfile.Write(t, filepath.Join(c.Cache, name, compiledDir, "wazero", "code"), strings.Repeat("x", 100))
		setAge(t, filepath.Join(c.Cache, name), age)
	}
	check := func(limit int64, want string) {
		t.Helper()
		c.prune(t.Context(), limit)
		got := phrase.Each(subdirs(c.Cache), filepath.Base)
		if strings.Join(got, " ") != want {
			t.Errorf("with %d bytes: got %v, want %v", limit, got, want)
		}
	}
	check(700, "another guest-old host-recent program-old program-running wasm-held wasm-new wasm-older")
	check(599, "another host-recent program-old program-running wasm-held wasm-new wasm-older")
	check(200, "another host-recent program-running wasm-held wasm-new")
	_ = held[0].used.Close()
	check(0, "another program-running wasm-held")
	_ = held[1].used.Close()
	check(0, "another program-running")
}

// TestRoomForCompiledCode checks that old guests go before a new one is compiled.
func TestRoomForCompiledCode(t *testing.T) {
	t.Parallel()
	c, _ := cacheOf(t.TempDir())
	old := testfile.Write(t, filepath.Join(c.Cache, "wasm-old", compiledDir, "wazero", "code"), "")
	if err := os.Truncate(old, defaultLimit-2*int64(len(wasm))); err != nil { // takes no room on the disk
		t.Fatal(err)
	}
	g, err := put(t, c, wasm)
	if err != nil {
		t.Fatal(err)
	}
	if exists(old) || !exists(g.File) {
		t.Errorf("the cache has %v, want only the new guest", c.entries())
	}
}

// TestFullCache checks that a program stays for the next run, although other processes fill the cache.
func TestFullCache(t *testing.T) {
	t.Parallel()
	c, _ := cacheOf(t.TempDir())
	p, err := put(t, c, wasm)
	if err != nil {
		t.Fatal(err)
	}
	other := testfile.Write(t, filepath.Join(c.Cache, "guest-of-an-older-release", "code"), "") // counts as in use for hours
	if err := os.Truncate(other, defaultLimit+1); err != nil {
		t.Fatal(err)
	}
	setAge(t, p.dir(), time.Hour) // a long run
	setAge(t, filepath.Dir(other), time.Minute)
	p.Close()
	if !exists(p.File) {
		t.Error("the program of the latest run is gone")
	}
}

func TestLimitFromEnvironment(t *testing.T) {
	for text, stays := range map[string]bool{"": true, "2": true, "0.5": false} {
		t.Setenv(limitEnv, text)
		b, err := UserBuilder(nil)
		if err != nil {
			t.Fatal(err)
		}
		b.Cache = t.TempDir()
		old := testfile.Write(t, filepath.Join(b.Cache, "host-old", native.file), "")
		if err := os.Truncate(old, 1e9); err != nil {
			t.Fatal(err)
		}
		if _, err := put(t, b, wasm); err != nil || exists(old) != stays {
			t.Errorf("limit %q: got error %v; want that a program of 1 GB stays: %t", text, err, stays)
		}
	}
	for _, text := range []string{"0", "-1", "NaN", "20GB"} {
		t.Setenv(limitEnv, text)
		if _, err := UserBuilder(nil); err == nil || !strings.Contains(err.Error(), limitEnv) {
			t.Errorf("limit %q: got %v, want an error that names the variable", text, err)
		}
	}
}
