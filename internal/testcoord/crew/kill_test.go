package crew

import (
	"context"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"peerlab.example/peerlab/internal/chaos"
	"peerlab.example/peerlab/internal/record"
	testcoordv1 "peerlab.example/peerlab/proto/peerlab/testcoord/v1"
)

// lingering is a mortal whose processes end at the first signal, but are done only a second later.
// A real process is like that while the rest of its output is copied.
type lingering struct{ mortal }

func (*lingering) Start(context.Context, string, Machine) (Process, error) {
	return lingeringLife{life{make(chan Signal, 1), make(chan struct{})}}, nil
}

type lingeringLife struct{ life }

func (l lingeringLife) Signal(s Signal) error {
	select {
	case l.signals <- s:
		time.AfterFunc(time.Second, func() { close(l.done) })
		return nil
	default:
		return os.ErrProcessDone
	}
}

func TestKillMeetsTheEndOfAStop(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		names, book := []string{"a"}, record.New(record.Run{})
		c := New(names, Options{Book: book, Program: &lingering{}, Machine: func(string) Machine { return Bare{} }})
		defer c.Close()
		if err := c.Start(t.Context(), names); err != nil {
			t.Fatal(err)
		}
		if _, err := c.InterruptStop("a", time.Millisecond, chaos.KillOptions{}); err != nil || c.Runs("a") {
			t.Errorf("got the error %v, and the peer runs: %t; want neither", err, c.Runs("a"))
		}
	})
}

// TestHelloOfAKilledPeer checks that a Hello whose stream has ended does not take the place of the next start.
func TestHelloOfAKilledPeer(t *testing.T) {
	t.Parallel()
	c := New([]string{"a"}, Options{Book: record.New(record.Run{}), Program: crashing{}})
	c.mu.Lock()
	next := c.newInstance(c.peers["a"])
	c.mu.Unlock()
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := c.attach(ended, &testcoordv1.Hello{Name: "a"}); err == nil || isClosed(next.up) {
		t.Errorf("got the error %v, and the next start is up: %t; want a refusal", err, isClosed(next.up))
	}
}
