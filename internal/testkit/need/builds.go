package need

import (
	"os"
	"testing"
)

// Builds skips the test unless TEST_BUILDS is set, as in ".ci/run builds". It is for tests that build
// a simulation, which compiles the standard library again and takes minutes.
func Builds(t testing.TB) {
	t.Helper()
	if _, benchmark := t.(*testing.B); !benchmark && os.Getenv("TEST_BUILDS") == "" {
		t.Skip("this test builds a simulation; run it with TEST_BUILDS=1")
	}
	Programs(t, "go")
}
