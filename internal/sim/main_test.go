package sim

import (
	"os"
	"testing"

	"go.uber.org/goleak"
)

// workerMode is the argument of a test binary that is a worker of a pool.
const workerMode = "worker-of-tests"

func TestMain(m *testing.M) {
	if len(os.Args) == 2 && os.Args[1] == workerMode {
		Work(os.Stdin, os.Stdout, runScript)
		return
	}
	goleak.VerifyTestMain(m)
}
