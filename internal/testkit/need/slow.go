package need

import (
	"flag"
	"os"
	"testing"
)

// Slow skips the test in a plain "go test". It is for tests that take seconds of CPU time. They run
// if -run selects them, or if TEST_SLOW or TEST_BUILDS is set. ".ci/run" sets TEST_SLOW.
func Slow(t *testing.T) {
	t.Helper()
	selected := flag.Lookup("test.run").Value.String() != ""
	if !selected && os.Getenv("TEST_SLOW") == "" && os.Getenv("TEST_BUILDS") == "" {
		t.Skip("this test is slow; select it with -run, or set TEST_SLOW=1")
	}
}
