// Package need skips tests that this machine cannot run:
//
//	need.Programs(t, "redis-server", "ip")
//
// In CI as root, a missing program fails the test instead, because .ci/install installs all programs.
package need

import (
	"errors"
	"os"
	"os/exec"
	"runtime"
	"testing"
)

// Programs skips the test unless all the programs are installed.
func Programs(t testing.TB, names ...string) {
	t.Helper()
	for _, name := range names {
		_, err := exec.LookPath(name)
		Provided(t, err)
	}
}

// Root skips the test unless it runs as root on Linux.
func Root(t testing.TB) {
	t.Helper()
	if runtime.GOOS != "linux" || os.Geteuid() != 0 {
		t.Skip("this test needs root on Linux")
	}
}

// Unix skips the test on Windows. The feature is what the test relies on, such as "signals".
func Unix(t testing.TB, feature string) {
	t.Helper()
	if runtime.GOOS == "windows" {
		t.Skipf("this test needs the %s of Unix", feature)
	}
}

// Provided checks err, the result of trying something that the CI machine is set up to provide. An
// error skips the test. In CI as root, it fails the test instead.
func Provided(t testing.TB, err error) {
	t.Helper()
	switch {
	case err == nil:
	case os.Getenv("CI") == "true" && os.Geteuid() == 0:
		t.Fatalf("CI must provide this: %v", err)
	default:
		t.Skip(err)
	}
}

// Kernel checks err, the result of trying a kernel feature that even CI may lack. An error of the
// type Lack skips the test. So does a missing program, except in CI as root. All other errors fail
// the test.
func Kernel[Lack error](t testing.TB, err error) {
	t.Helper()
	_, lacking := errors.AsType[Lack](err)
	switch {
	case errors.Is(err, exec.ErrNotFound):
		Provided(t, err)
	case lacking:
		t.Skip(err)
	case err != nil:
		t.Fatal(err)
	}
}
