package kubernetes

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"
	"go.uber.org/goleak"

	"peerlab.example/peerlab/internal/testkit/testfile"
)

// TestMain runs the tests with a fake kubectl in the PATH, which replays recorded output.
func TestMain(m *testing.M) { testscript.Main(leakTest{m}, map[string]func(){"kubectl": replay}) }

type leakTest struct{ *testing.M }

func (m leakTest) Run() (code int) {
	goleak.VerifyTestMain(m.M, goleak.Cleanup(func(c int) { code = c }))
	return code
}

// replay is the fake kubectl. Its --kubeconfig is a directory with files such as "create", "get pods"
// and "logs NAME", which have the output of those commands. If there is a file "create.err", the
// command "create" prints it to standard error and fails. replay appends its arguments and its
// input to the file "calls". With --watch, the command is "watch" instead of "get".
func replay() {
	args := os.Args[1:]
	dir := ""
	args = slices.DeleteFunc(args, func(arg string) bool {
		value, found := strings.CutPrefix(arg, "--kubeconfig=")
		if found {
			dir = value
		}
		return found
	})
	if slices.Contains(args, "--watch") {
		args[0] = "watch"
	}
	input, _ := io.ReadAll(os.Stdin)
	calls, err := os.OpenFile(filepath.Join(dir, "calls"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		panic(err)
	}
	fmt.Fprintln(calls, strings.Join(args, " "), strings.ReplaceAll(string(input), "\n", " "))
	for _, name := range []string{args[0], args[0] + " " + args[1]} {
		if complaint, err := os.ReadFile(filepath.Join(dir, name+".err")); err == nil {
			fmt.Fprint(os.Stderr, string(complaint))
			os.Exit(1)
		}
		if output, err := os.ReadFile(filepath.Join(dir, name)); err == nil {
			fmt.Fprint(os.Stdout, string(output))
			if name == "watch" { // lasts until it is killed, unlike "watch pods"
				time.Sleep(time.Hour) //nolint:forbidigo // nobody waits for it
			}
		}
	}
}

// recorded returns a cluster with a kubectl that replays these files.
func recorded(t *testing.T, files map[string]string) cluster {
	t.Helper()
	dir := t.TempDir()
	for name, text := range files {
		testfile.Write(t, filepath.Join(dir, name), text)
	}
	return cluster{Kubeconfig: dir}
}

// calls returns the recorded calls of kubectl, one per line.
func calls(t *testing.T, c cluster) []string {
	t.Helper()
	return strings.Split(strings.TrimSpace(testfile.Read(t, c.Kubeconfig, "calls")), "\n")
}
