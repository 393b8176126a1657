// Package program builds the program peerlab for the tests of this module.
package program

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// Simulates is the tag for a program that can simulate with --guest in any folder.
const Simulates = "peerlab_guest"

// Peerlab builds cmd/peerlab and returns the path of the program. It is deleted at the end of the test.
func Peerlab(t testing.TB, tags ...string) string {
	t.Helper()
	return Build(t, "../..", tags...) // the path of the main module, relative to a test's folder
}

// Build is like Peerlab, but takes the folder that contains the main module.
func Build(t testing.TB, module string, tags ...string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "peerlab")
	cmd := exec.Command("go", "build", "-tags="+strings.Join(tags, ","), "-o", path, "./cmd/peerlab")
	cmd.Dir = module
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("build peerlab: %v\n%s", err, out)
	}
	return path
}

// Static builds the command in a folder without cgo, so that it runs in any image. It writes the
// program to path, which must be absolute.
func Static(t testing.TB, folder, path string) {
	t.Helper()
	cmd := exec.Command("go", "build", "-ldflags=-s -w", "-o", path, ".")
	cmd.Dir, cmd.Env = folder, append(os.Environ(), "CGO_ENABLED=0")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("build %s: %v\n%s", folder, err, out)
	}
}
