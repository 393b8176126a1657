package labtest_test

import (
	"context"
	"fmt"
	"testing"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/app/eval"
	"peerlab.example/peerlab/labtest"
)

// role has one name for all numbers but 1.
type role int

func (r role) String() string {
	if r == 1 {
		return "follower"
	}
	return "leader"
}

type entry struct {
	Value []byte
	Role  role
}

func TestValuesBetweenPeers(t *testing.T) {
	start := func(context.Context, app.Peer) (int, error) { return 0, nil }
	labtest.Run(t, "testdata/values/*.lab", app.New("v", start,
		app.Func("v hash", "test", func() []byte { return []byte{0xff, 1} }),
		app.Func("v size BYTES", "test", func(b []byte) int { return len(b) }),
		app.Func("v length TEXT", "test", func(s string) int { return len(s) }),
		app.Func("v entry", "test", func() entry { return entry{[]byte("blue"), 3} }),
		app.Func("v describe ENTRY", "test", func(e entry) string { return fmt.Sprintf("%s %d", e.Value, e.Role) }),
		app.Func("v number ROLE", "test", func(r role) int { return int(r) }),
		eval.Command(func(int) map[string]any { return nil }),
	))
}
