// Package simulation has tests and benchmarks for exact simulations. Their guest, a WebAssembly
// program, contains a complete lab.
package simulation

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/sim/guest"
	"peerlab.example/peerlab/internal/sim/host"
)

// guestDir has the guest and its compiled code.
var guestDir string

// shared returns a pool of workers for all tests, because building and compiling the guest takes long.
var shared = sync.OnceValues(func() (*sim.Pool, error) {
	wasm, err := guest.Build(context.Background(), "peerlab.example/peerlab/integration/simulation/testdata/lab")
	if err := errors.Join(err, os.WriteFile(filepath.Join(guestDir, "guest.wasm"), wasm, 0o600)); err != nil {
		return nil, err
	}
	pool = newPool()
	pool.CheckEvery, pool.LoopAfter = 250*time.Millisecond, 5*time.Second
	return pool, nil
})

// newPool returns a pool whose workers have these further variables.
func newPool(env ...string) *sim.Pool {
	return sim.NewPool(func() (*exec.Cmd, error) {
		path, err := os.Executable()
		cmd := exec.Command(path, workerMode, filepath.Join(guestDir, "guest.wasm"), filepath.Join(guestDir, "compiled"))
		cmd.Env = append(cmd.Environ(), env...)
		return cmd, err
	})
}

var pool *sim.Pool // set by shared

// workerMode is the first argument of a test binary that is a worker of the pool.
const workerMode = "worker-of-tests"

func TestMain(m *testing.M) {
	if len(os.Args) == 4 && os.Args[1] == workerMode {
		if err := host.Work(context.Background(), os.Stdin, os.Stdout, os.Args[2], os.Args[3]); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		return
	}
	os.Exit(runTests(m))
}

func runTests(m *testing.M) int {
	var err error
	if guestDir, err = os.MkdirTemp("", "peerlab-guest-"); err != nil {
		panic(err)
	}
	defer func() { _ = os.RemoveAll(guestDir) }()
	code := m.Run()
	if pool != nil {
		pool.Close()
	}
	return code
}
