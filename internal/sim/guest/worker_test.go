//go:build linux && amd64

package guest

import (
	"encoding/json"
	"go/build"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/system/gobuild"
	"peerlab.example/peerlab/internal/testkit/need"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

// compiledPackages builds peerlab, and returns the build ID of each package.
func compiledPackages(t *testing.T, target gobuild.Target) map[string]string {
	t.Helper()
	graph := filepath.Join(t.TempDir(), "graph.json")
	target.Flags = append(target.Flags, "-debug-actiongraph="+graph)
	dir, _ := filepath.Abs("../../../cmd/peerlab")
	if err := (gobuild.Builder{}).Build(t.Context(), gobuild.Source{Dir: dir, Package: "."}, target, graph+".exe"); err != nil {
		t.Fatal(err)
	}
	var actions []struct{ Mode, Package, BuildID string }
	text, _ := os.ReadFile(graph)
	if err := json.Unmarshal(text, &actions); err != nil {
		t.Fatal(err)
	}
	ids := map[string]string{}
	for _, a := range actions {
		if a.Mode == "build" && a.BuildID != "" {
			ids[a.Package] = a.BuildID
		}
	}
	return ids
}

// A build tag in a low package, or one more flag, would double the time of the first build.
func TestWorkerAndGuestSharePackages(t *testing.T) {
	need.Builds(t)
	target := NativeTarget()
	target.Tags += "," + ownTags
	guest, worker := compiledPackages(t, target), compiledPackages(t, trimmed(WorkerTarget(""), gobuild.Self()))
	var twice []string
	for name, id := range worker {
		if guest[name] != "" && guest[name] != id {
			twice = append(twice, name)
		}
	}
	slices.Sort(twice)
	const root = "peerlab.example/peerlab"
	if want := []string{root, root + "/cmd/peerlab", root + "/internal/cli"}; !slices.Equal(twice, want) {
		t.Errorf("these packages are compiled twice: %v; want only %v", twice, want)
	}
}

// Only the C library knows the users of a directory service such as LDAP.
func TestWorkerLooksUpUsersInTheCLibrary(t *testing.T) {
	t.Parallel()
	withCgo := build.Default
	withCgo.CgoEnabled, withCgo.BuildTags = true, strings.Split(WorkerTarget("").Tags, ",")
	root, err := exec.CommandContext(t.Context(), "go", "env", "GOROOT").Output()
	if err != nil {
		t.Fatal(err)
	}
	user, err := withCgo.ImportDir(filepath.Join(strings.TrimSpace(string(root)), "src", "os", "user"), 0)
	if err != nil || len(user.CgoFiles) == 0 {
		t.Errorf("got the files %v and the error %v, want files with cgo", user.GoFiles, err)
	}
}

func TestWorkerKeepsThePathsOfTheUser(t *testing.T) {
	need.Builds(t)
	for range 2 { // the same source in two directories
		dir := t.TempDir()
		library, program := filepath.Join(dir, "lib", "lib.go"), filepath.Join(dir, "program")
		testfile.Write(t, filepath.Join(dir, "go.mod"), "module my.example\ngo 1.26\n")
		testfile.Write(t, filepath.Join(dir, "main.go"), `package main; import "my.example/lib"; func main() { print(lib.File()) }`)
		testfile.Write(t, library, `package lib; import "runtime"; func File() string { _, f, _, _ := runtime.Caller(0); return f }`)
		goRun(t, dir, "build", "-trimpath=false", "-o", program)
		target := trimmed(WorkerTarget(""), gobuild.ReadBinary(program))
		if err := (gobuild.Builder{}).Build(t.Context(), gobuild.Source{Dir: dir, Package: "."}, target, program); err != nil {
			t.Fatal(err)
		}
		if got, err := exec.CommandContext(t.Context(), program).CombinedOutput(); err != nil || string(got) != library {
			t.Errorf("got %q and %v, want %q", got, err, library)
		}
	}
}
