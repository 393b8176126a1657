package guest

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/system/gobuild"
	"peerlab.example/peerlab/internal/testkit/need"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

const tiny = "tiny.example/tiny"

func TestMain(m *testing.M) {
	_ = os.Setenv("GOGC", "400") // the tests mostly wait for the go command, which is quicker with this
	m.Run()
}

// newModule creates the module tiny with an empty program and more files, and returns its directory.
func newModule(t *testing.T, files map[string]string) string {
	t.Helper()
	need.Builds(t)
	dir, err := filepath.EvalSymlinks(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	testfile.Write(t, filepath.Join(dir, "go.mod"), "module "+tiny+"\n\ngo 1.24\n")
	testfile.Write(t, filepath.Join(dir, "main.go"), "package main\n\nfunc main() {}\n")
	for name, text := range files {
		testfile.Write(t, filepath.Join(dir, name), text)
	}
	return dir
}

// goRun runs the go command in a directory.
func goRun(t *testing.T, dir string, args ...string) string {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), "go", append([]string{"-C", dir}, args...)...).CombinedOutput()
	if err != nil {
		t.Fatalf("go %v: %v\n%s", args, err, out)
	}
	return strings.TrimSpace(string(out))
}

// cacheOf returns a Config and the text that it shows to the user.
func cacheOf(dir string) (Config, *strings.Builder) {
	said := &strings.Builder{}
	say := func(format string, args ...any) { _, _ = fmt.Fprintf(said, format+"\n", args...) }
	return Config{Builder: gobuild.Builder{Cache: dir, Say: say}}, said
}

// guestOf returns the guest that a binary builds for itself.
func guestOf(t *testing.T, binary string) ([]byte, error) {
	t.Helper()
	c, _ := cacheOf(t.TempDir())
	built, err := c.findWasm(t.Context(), gobuild.ReadBinary(binary))
	if err != nil {
		return nil, err
	}
	defer built.Close()
	return os.ReadFile(built.File)
}

// TestWithoutGo checks that the error has advice, and that no build is announced.
func TestWithoutGo(t *testing.T) {
	t.Setenv("PATH", t.TempDir())
	c, said := cacheOf(t.TempDir())
	_, err := Find(t.Context(), c)
	if err == nil || !strings.Contains(err.Error(), "install Go") || !strings.Contains(err.Error(), "--fast") || said.Len() > 0 {
		t.Errorf("got %v; the user was told %q", err, said)
	}
}

// TestVendoredGuest checks that a guest has the patches in the directory vendor, and our package sockaddr.
func TestVendoredGuest(t *testing.T) {
	t.Parallel()
	const sockaddr = "github.com/hashicorp/go-sockaddr"
	dir := newModule(t, map[string]string{
		"go.mod":  "module " + tiny + "\n\ngo 1.24\n\nrequire (\n\tdep.example/dep v1.0.0\n\t" + sockaddr + " v1.0.7\n)\n",
		"main.go": "package main\n\nimport \"dep.example/dep\"\nimport _ \"" + sockaddr + "\"\n\nfunc main() { dep.Print() }\n",

		"vendor/dep.example/dep/dep.go":    "package dep\n\nfunc Print() { println(\"it has a patch\") }\n",
		"vendor/" + sockaddr + "/linux.go": "//go:build !wasip1\n\npackage sockaddr\n",
		"vendor/modules.txt": "# dep.example/dep v1.0.0\n## explicit; go 1.24\ndep.example/dep\n" +
			"# " + sockaddr + " v1.0.7\n## explicit; go 1.24\n" + sockaddr + "\n",
	})
	goRun(t, dir, "build", "-mod=vendor", "-ldflags=-w", "-o", "program")
	wasm, err := guestOf(t, filepath.Join(dir, "program"))
	wantTexts(t, wasm, err, "it has a patch")
}

// TestInvalidGuestFile checks that Find returns a FileError and caches nothing.
func TestInvalidGuestFile(t *testing.T) {
	need.Builds(t)
	t.Parallel()
	c, _ := cacheOf(t.TempDir())
	dir := t.TempDir()
	for _, file := range []string{filepath.Join(dir, "none"), dir, testfile.Write(t, filepath.Join(dir, "program"), "\x7fELF"), testfile.Write(t, filepath.Join(dir, "empty"), "")} {
		c.File = file
		_, err := Find(t.Context(), c)
		if wrong := (*FileError)(nil); !errors.As(err, &wrong) {
			t.Errorf("%s: got %v, want a FileError", file, err)
		}
	}
	if entries, err := os.ReadDir(c.Cache); err != nil || len(entries) > 0 {
		t.Errorf("the cache has %v (error %v), want nothing", entries, err)
	}
	wasm := []byte("\x00asm, and so on") // which is all that Find checks
	c.File, c.Tests = testfile.Write(t, filepath.Join(dir, "guest"), wasm), true
	g, err := Find(t.Context(), c)
	if err != nil {
		t.Fatal(err)
	}
	defer g.Close()
	if got, err := os.ReadFile(g.File); err != nil || !bytes.Equal(got, wasm) {
		t.Errorf("got the guest %q (error %v), want %q", got, err, wasm)
	}
}
