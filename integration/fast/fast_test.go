// Package fast tests the deterministic worker of --fast, and Go's tools with it.
package fast

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"peerlab.example/peerlab/integration/program"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

// TestScripts runs the scripts in testdata. $SOURCE is a new module with the application in testdata/probe, and
// $PROBE is its program.
func TestScripts(t *testing.T) {
	source := filepath.Join(t.TempDir(), "probe")
	run(t, "../..", program.Peerlab(t), "new", source)
	for _, file := range []string{"main.go", "app.go", "app_test.go"} {
		if err := os.Remove(filepath.Join(source, file)); err != nil {
			t.Fatal(err)
		}
	}
	cache, err := os.UserCacheDir()
	if err := errors.Join(err, os.CopyFS(source, os.DirFS("testdata/probe"))); err != nil {
		t.Fatal(err)
	}
	testfile.Write(t, filepath.Join(source, "votes", "go.mod"), "module example/votes\n")
	run(t, source, "go", "mod", "edit", "-require=example/votes@v0.0.0", "-replace=example/votes=./votes")
	run(t, source, "go", "build", "-ldflags=-w", "-o", "probe")
	dlv := run(t, "../..", "go", "tool", "-modfile=tools/dlv/go.mod", "-n", "dlv")
	vars := []string{
		"SOURCE=" + source, "PROBE=" + filepath.Join(source, "probe"), "XDG_CACHE_HOME=" + cache,
		"PEERLAB_CACHE_GB=" + os.Getenv("PEERLAB_CACHE_GB"),
		"PATH=" + filepath.Dir(dlv) + string(os.PathListSeparator) + os.Getenv("PATH"),
	}
	for _, name := range []string{"GOCACHE", "GOMODCACHE", "GOFLAGS", "CGO_ENABLED"} {
		vars = append(vars, name+"="+run(t, ".", "go", "env", name))
	}
	t.Run("block", func(t *testing.T) { blockRepeatsChaos(t, filepath.Join(source, "probe")) })
	testscript.Run(t, testscript.Params{
		Dir: "testdata", RequireExplicitExec: true,
		Setup: func(e *testscript.Env) error {
			e.Vars = append(append(e.Vars, vars...), "HOME="+e.WorkDir)
			return nil
		},
	})
}

// run returns the output of a command that must succeed.
func run(t *testing.T, dir, name string, args ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), name, args...)
	cmd.Dir, cmd.Stderr = dir, t.Output()
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s", cmd, err, out)
	}
	return strings.TrimSpace(string(out))
}
