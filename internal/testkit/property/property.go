// Package property runs property tests with a fixed seed, so that they pass or fail in the same way
// each time. To draw new seeds, run
//
//	RAPID_SEED=0 go test -count=1 ./...
//
// A failure prints the flag -rapid.seed that repeats it.
package property

import (
	"flag"
	"os"
	"sync"
	"testing"

	"pgregory.net/rapid"
)

// Check is rapid.Check with the seed 1, unless RAPID_SEED or -rapid.seed chooses another.
func Check(t *testing.T, holds func(*rapid.T)) {
	t.Helper()
	if err := fixSeed(); err != nil {
		t.Fatal(err)
	}
	rapid.Check(t, holds) //nolint:forbidigo // the seed is set
}

var fixSeed = sync.OnceValue(func() error {
	seed := flag.Lookup("rapid.seed").Value
	if os.Getenv("RAPID_SEED") != "" || seed.String() != "0" {
		return nil
	}
	return seed.Set("1")
})
