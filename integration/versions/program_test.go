package versions

import (
	"bytes"
	"encoding/json"
	"io/fs"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"peerlab.example/peerlab/integration/program"
	"peerlab.example/peerlab/internal/testkit/released"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

// TestReleasedProgram checks that a program written for a release builds against this checkout,
// prints the same results, and passes its tests.
func TestReleasedProgram(t *testing.T) {
	t.Parallel()
	for _, commit := range released.With("program") {
		t.Run(commit, func(t *testing.T) {
			t.Parallel()
			dir := releasedModule(t, commit)
			peer := exec.Command(program.Build(t, dir), "peer", "--name", "alice", "--output", "json", "-f", "script.cmd")
			home := t.TempDir()
			peer.Env = append(peer.Environ(), "HOME="+home, "XDG_STATE_HOME="+home)
			got := jsonValues(t, runIn(t, dir, peer))
			want := jsonValues(t, testfile.Read(t, dir, "results.jsonl"))
			if d := cmp.Diff(want, got); d != "" {
				t.Errorf("results of script.cmd (-then +today):\n%s", d)
			}
			runIn(t, dir, exec.Command("go", "test", "-vet=off", "."))
		})
	}
}

// releasedModule returns a directory with the program of a release, as a module that uses this checkout.
func releasedModule(t *testing.T, commit string) string {
	t.Helper()
	dir := releasedDir(t, commit, "program")
	checkout, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"go.mod", "go.sum"} {
		testfile.Write(t, filepath.Join(dir, name), testfile.Read(t, checkout, name))
	}
	const module = "peerlab.example/peerlab"
	runIn(t, dir, exec.Command("go", "mod", "edit", "-module", "example/released",
		"-require", module+"@v0.0.0", "-replace", module+"="+checkout))
	return dir
}

// releasedDir copies a directory of a release. Its Go files lose the suffix .txt.
func releasedDir(t *testing.T, commit, name string) string {
	t.Helper()
	dir, files := t.TempDir(), released.Files(commit)
	err := fs.WalkDir(files, name, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		text, err := fs.ReadFile(files, path)
		testfile.Write(t, filepath.Join(dir, strings.TrimSuffix(strings.TrimPrefix(path, name), ".txt")), text)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

// runIn runs a command that must succeed, and returns its standard output.
func runIn(t *testing.T, dir string, cmd *exec.Cmd) string {
	t.Helper()
	var stderr bytes.Buffer
	cmd.Dir, cmd.Stderr = dir, &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s%s", cmd, err, out, &stderr)
	}
	return string(out)
}

// jsonValues decodes a sequence of JSON values.
func jsonValues(t *testing.T, text string) (values []any) {
	t.Helper()
	for decoder := json.NewDecoder(strings.NewReader(text)); decoder.More(); {
		var value any
		if err := decoder.Decode(&value); err != nil {
			t.Fatalf("%v in\n%s", err, text)
		}
		values = append(values, value)
	}
	return values
}
