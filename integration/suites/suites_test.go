// Package suites runs the suites in examples/ with real processes and in exact simulations.
package suites

import (
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"peerlab.example/peerlab/integration/program"
	"peerlab.example/peerlab/internal/sim/guest"
)

// TestProcesses runs the suites with a process for each peer. Up to four run at the same time, and
// the suite with fifty peers runs alone. The seed fixes which faults chaos draws.
func TestProcesses(t *testing.T) {
	peerlab := program.Peerlab(t)
	for _, args := range [][]string{
		{"--parallel", "4", "--tag", "!large", "testdata/memory.lab", "../../examples"},
		{"--parallel", "4", "../../examples/fallacies"},
		{"../../examples/churn.lab"},
	} {
		t.Run(filepath.Base(args[len(args)-1]), func(t *testing.T) {
			run := []string{"coordinator", "run", "--runner", "process", "--seed", "1", "--logs", t.TempDir()}
			out, err := exec.Command(peerlab, append(run, args...)...).CombinedOutput()
			if err != nil || !strings.Contains(string(out), "PASS") {
				t.Errorf("the suites did not pass: %v\n%s", err, out)
			}
		})
	}
}

// TestFastExamples runs the suites twice in the deterministic worker of --fast.
func TestFastExamples(t *testing.T) {
	const args = "coordinator run --fast --verify --seed 42 --tag !large examples examples/fallacies internal/sim/testdata/sink.lab"
	cmd := exec.Command(program.Peerlab(t), strings.Fields(args)...)
	cmd.Dir = "../.."
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}

// TestService tests a service with a peer inside through its HTTP endpoints.
func TestService(t *testing.T) {
	cmd := exec.Command(program.Peerlab(t), "coordinator", "run", "--runner", "process", "../../examples/service/service.lab")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}

// TestSimulation runs the scripts in testdata. $REPO is the directory of the main module, and $GUEST
// is the file for "--guest".
func TestSimulation(t *testing.T) {
	peerlab := program.Peerlab(t, program.Simulates)
	repo, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	cache, err := os.UserCacheDir() // other tests then find the compiled guest
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "guest.wasm")
	t.Chdir(repo) // the guest is built from the main module
	wasm, err := guest.Build(t.Context(), "peerlab.example/peerlab/cmd/peerlab")
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(file, wasm, 0o600); err != nil {
		t.Fatal(err)
	}
	goCache, err := exec.Command("go", "env", "GOCACHE").Output()
	if err != nil {
		t.Fatal(err)
	}
	testscript.Run(t, testscript.Params{
		Dir:                 filepath.Join(repo, "integration", "suites", "testdata"),
		RequireExplicitExec: true,
		Condition: func(name string) (bool, error) {
			_, missing := exec.LookPath("ip")
			return name == "netns" && runtime.GOOS == "linux" && os.Geteuid() == 0 && missing == nil, nil
		},
		Setup: func(e *testscript.Env) error {
			e.Setenv("PATH", filepath.Dir(peerlab)+string(os.PathListSeparator)+e.Getenv("PATH"))
			e.Setenv("HOME", e.WorkDir)
			e.Setenv("XDG_CACHE_HOME", cache)
			e.Setenv("GOCACHE", strings.TrimSpace(string(goCache)))
			for _, name := range []string{"GOFLAGS", "CGO_ENABLED", "PEERLAB_CACHE_GB"} {
				e.Setenv(name, os.Getenv(name))
			}
			e.Setenv("REPO", repo)
			e.Setenv("GUEST", file)
			return nil
		},
	})
}
