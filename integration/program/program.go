// Package program builds programs for the tests of this module.
package program

import (
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
)

// Simulates is the tag for a program that can simulate with --guest in any directory.
const Simulates = "peerlab_guest"

// Peerlab builds cmd/peerlab and returns the path of the program. It is deleted at the end of the test.
func Peerlab(t testing.TB, tags ...string) string {
	t.Helper()
	return Build(t, "../../cmd/peerlab", tags...) // relative to a test's directory
}

// Build is like Peerlab for the command in any directory. The program has the name of the directory.
func Build(t testing.TB, dir string, tags ...string) string {
	t.Helper()
	dir, err := filepath.Abs(dir)
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), filepath.Base(dir))
	build(t, dir, path, tags)
	return path
}

// Static builds the command in a directory without cgo, so that it runs in any image. It writes the
// program to path, which must be absolute.
func Static(t testing.TB, dir, path string, tags ...string) {
	t.Helper()
	build(t, dir, path, tags, "CGO_ENABLED=0")
}

// Released builds peerlab as a release does: static, and with its guests, so that it simulates without Go.
func Released(t testing.TB) string {
	t.Helper()
	root, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	pack := exec.Command("go", "run", "./internal/sim/guest/pack", dir, runtime.GOOS+"/"+runtime.GOARCH)
	pack.Dir = root
	if out, err := pack.CombinedOutput(); err != nil {
		t.Fatalf("pack the guests: %v\n%s", err, out)
	}
	overlay := filepath.Join(dir, runtime.GOOS+"_"+runtime.GOARCH+".json")
	path := filepath.Join(dir, "peerlab")
	build(t, filepath.Join(root, "cmd", "peerlab"), path, []string{Simulates}, "CGO_ENABLED=0", "GOFLAGS=-trimpath -overlay="+overlay)
	return path
}

// build lets "go run" copy a program instead of running it. Go's cache keeps the programs of "go run",
// but not those of "go build", so all tests together link a program only once.
func build(t testing.TB, dir, path string, tags []string, env ...string) {
	t.Helper()
	cmd := exec.Command("go", "run", "-tags="+strings.Join(tags, ","), "-exec=cp", ".", path)
	cmd.Dir = dir
	cmd.Env = append(cmd.Environ(), env...)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("build %s: %v\n%s", dir, err, out)
	}
}
