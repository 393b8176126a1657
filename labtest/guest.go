package labtest

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"

	"peerlab.example/peerlab"
	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/system/gobuild"
)

// This file lets a simulation run the test's applications in another process. Functions cannot be
// sent to a process, so the simulator starts the test binary again, with -test.run for the same
// test. When that child reaches the same call of this package, it has the applications. Instead of
// running the suites, it then acts as a guest, which is the program of one simulated machine, or as
// a worker, which simulates all peers in one process.

// isSimulated reports whether this process is a guest or a worker of another test process.
func isSimulated() bool {
	isGuest := runtime.GOOS == "wasip1" || strings.Contains(gobuild.Self().Setting("-tags"), "peerlab_native")
	return isGuest || isWorker()
}

// isWorker reports whether this process is a worker, whose arguments are the name of the call,
// "coordinator", and sim.FastWorker.
func isWorker() bool { return flag.Arg(2) == sim.FastWorker }

// failedInWorker is in the output of a worker whose applications have called t.Error or the like.
const failedInWorker = "labtest: an application has failed this test in the worker"

// childArgs returns the arguments with which a guest or a worker reaches a call of this package.
func childArgs(t *testing.T, call string) []string {
	test := []string{"-test.run=" + onlyTest(t.Name()), fmt.Sprint("-test.short=", testing.Short())}
	return slices.Concat(test, ownFlags(), []string{"--", call})
}

// ownFlags returns the flags that the test defines, as they were typed. They may configure its
// applications.
func ownFlags() (args []string) {
	typed := flag.NewFlagSet("", flag.ContinueOnError)
	flag.VisitAll(func(f *flag.Flag) {
		define := typed.Func
		if b, ok := f.Value.(interface{ IsBoolFlag() bool }); ok && b.IsBoolFlag() {
			define = typed.BoolFunc
		}
		define(f.Name, "", func(value string) error {
			ofLab := slices.Contains([]string{"labseed", "labseeds", "labtime", "labfast"}, f.Name)
			if !ofLab && !strings.HasPrefix(f.Name, "test.") {
				args = append(args, "-"+f.Name+"="+value)
			}
			return nil
		})
	})
	_ = typed.Parse(os.Args[1:]) // they have been parsed before
	return args
}

// calls is the set of names that nameCall has handed out to tests that are still running.
var calls sync.Map

// tempSuffix matches the random part of a temporary file or directory, which differs in each process.
var tempSuffix = regexp.MustCompile(`\d{5,}`)

// nameCall returns a name for this call of the package that is the same in the parent and in its
// child processes. The name has a counter, because a test may use one pattern with different
// applications.
func nameCall(t *testing.T, pattern string) string {
	for _, dir := range []string{os.Getenv("GOTMPDIR"), os.TempDir()} {
		rest, err := filepath.Rel(dir, pattern)
		if dir != "" && err == nil && filepath.IsLocal(rest) && tempSuffix.MatchString(rest) {
			pattern = tempSuffix.ReplaceAllString(filepath.ToSlash(rest), "*")
		}
	}
	for n := 1; ; n++ {
		name := fmt.Sprint(t.Name(), " ", pattern, " ", n)
		if _, taken := calls.LoadOrStore(name, true); !taken {
			t.Cleanup(func() { calls.Delete(name) })
			return name
		}
	}
}

// runAsChild is called in a guest or worker. If this is the call that the parent asked for, it runs
// the peerlab command in the arguments with these applications, and exits. Otherwise it returns,
// and prints a hint if the test ends without reaching that call.
func runAsChild(t *testing.T, call string, apps []func() app.App) {
	if args := flag.Args(); len(args) > 0 && args[0] == call {
		failedBefore := t.Failed()
		code := peerlab.Run(args[1:], apps...)
		if isWorker() && t.Failed() && !failedBefore {
			t.Fatal(failedInWorker) // so that package testing prints the earlier messages
		}
		os.Exit(code) //nolint:forbidigo // this process is a program, not a test
	}
	t.Cleanup(func() {
		printProgress("the simulation reruns the test, and got the call %q instead of %q; use the same pattern each time",
			call, flag.Arg(0))
	})
}

// printProgress prints progress at once, because go test shows the log of a test only at the end.
func printProgress(format string, args ...any) {
	_, _ = fmt.Fprintf(os.Stderr, "labtest: "+format+"\n", args...)
}
