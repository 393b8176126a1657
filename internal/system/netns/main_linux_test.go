package netns

import (
	"os"
	"testing"

	"go.uber.org/goleak"
)

func TestMain(m *testing.M) {
	if mode := os.Getenv(proberMode); mode != "" {
		os.Exit(prober(mode, os.Args[1:]))
	}
	// memberlist does not wait for its last probe, which takes at most one probe interval.
	goleak.VerifyTestMain(m, goleak.IgnoreAnyFunction("github.com/hashicorp/memberlist.(*Memberlist).probeNode"))
}
