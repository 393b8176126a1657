package host

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"strings"
	"syscall"
	"testing"
	"time"

	"go.uber.org/goleak"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

// These tests use guests of a few bytes. See integration/simulation for tests with real guests.

// workerMode is the first argument of a test binary that is a worker of a pool.
const workerMode = "worker-of-tests"

func TestMain(m *testing.M) {
	if len(os.Args) == 4 && os.Args[1] == workerMode {
		debug.SetGCPercent(-1) // an early collection would stop the worker before it reports an endless loop
		if err := Work(context.Background(), os.Stdin, freezingOutput{}, os.Args[2], os.Args[3]); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		return
	}
	goleak.VerifyTestMain(m)
}

// freezingOutput is the standard output of a worker. Once the worker has reported an endless loop, it
// starts a garbage collection. That waits for the loop forever, and so stops the whole process.
type freezingOutput struct{}

func (freezingOutput) Write(b []byte) (int, error) {
	n, err := os.Stdout.Write(b)
	if strings.Contains(string(b), "endless loop") {
		runtime.GC()
	}
	return n, err
}

// poolOf returns a pool that runs the guest in a file.
func poolOf(t *testing.T, file string) *sim.Pool {
	p := sim.NewPool(func() (*exec.Cmd, error) {
		path, err := os.Executable()
		return exec.Command(path, workerMode, file, filepath.Join(t.TempDir(), "compiled")), err
	})
	t.Cleanup(p.Close)
	return p
}

func write(t *testing.T, guest string) (file string) {
	t.Helper()
	return testfile.Temp(t, "guest.wasm", guest)
}

func spec() *sim.Spec {
	return &sim.Spec{Sources: [][]byte{[]byte("peers alice\nalice echo\n")}, Seed: 7}
}

func TestNoGuest(t *testing.T) {
	t.Parallel()
	for file, want := range map[string]string{
		"nothing.wasm":            "start the simulation: open nothing.wasm: " + syscall.ENOENT.Error(),
		"host_test.go":            "start the simulation: compile the simulation: the program ",
		write(t, module("")):      "it ended with exit code 0 before the run was complete",
		write(t, module("")[:60]): "start the simulation: compile the simulation: ",
	} {
		if _, _, err := poolOf(t, file).Run(t.Context(), spec(), record.New(record.Run{})); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got error %v, want %q", file, err, want)
		}
	}
}

// endless is the code of a loop that does nothing.
const endless = "\x03\x40\x0c\x00\x0b"

// TestEndlessGuest checks that the error names the machine whose program loops forever.
func TestEndlessGuest(t *testing.T) {
	t.Parallel()
	p := poolOf(t, write(t, module(endless)))
	p.CheckEvery, p.LoopAfter = 100*time.Millisecond, 2*time.Second // the worker says after a second who does not pause
	_, _, err := p.Run(t.Context(), spec(), record.New(record.Run{}))
	broke, ok := errors.AsType[*sim.AbortError](err)
	if !ok || broke.Seed != 7 || !strings.HasPrefix(broke.Why, "peerlab is in an endless loop") {
		t.Errorf("got error %v, want an AbortError with seed 7 that names the machine", err)
	}
}
