package host

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/sim"
)

// TestLittleAddressSpace leaves a worker 2 GiB. That is no failure of a suite, so it is no AbortError.
func TestLittleAddressSpace(t *testing.T) {
	t.Parallel()
	worker := exec.Command("/proc/self/exe", workerMode, write(t, module("")), t.TempDir())
	p := sim.NewPool(func() (*exec.Cmd, error) { return worker, nil })
	t.Cleanup(p.Close)
	_, _, _ = p.Run(t.Context(), spec(), record.New(record.Run{})) // starts the worker
	var pages uint64
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/statm", worker.Process.Pid))
	if _, scanErr := fmt.Sscan(string(text), &pages); scanErr != nil {
		t.Fatal(err, scanErr)
	}
	most := pages*uint64(os.Getpagesize()) + 2<<30
	if err := unix.Prlimit(worker.Process.Pid, unix.RLIMIT_AS, &unix.Rlimit{Cur: most, Max: most}, nil); err != nil {
		t.Fatal(err)
	}
	_, _, err = p.Run(t.Context(), spec(), record.New(record.Run{}))
	if _, broke := errors.AsType[*sim.AbortError](err); broke || !strings.Contains(fmt.Sprint(err), "ulimit -v") {
		t.Errorf("got error %v, want advice about ulimit -v", err)
	}
}
