package fast

import (
	"context"
	"errors"
	"io"
	"os"
	"os/exec"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"go.uber.org/goleak"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/chat"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// TestMain runs the tests, or a guest in a process that a test has started.
func TestMain(m *testing.M) {
	if slices.Contains(os.Args, guestMode) {
		guestOfTests()
		return
	}
	goleak.VerifyTestMain(m)
}

func spec(src string) *sim.Spec {
	return &sim.Spec{Sources: [][]byte{[]byte(src)}, Seed: 1, Latency: "lan", Gossip: "fast", Runners: []suite.Runner{{Name: "sim"}}}
}

// run runs a spec and returns its record. Each follower receives all changes.
func run(ctx context.Context, src string, followers ...func(record.Change)) (*record.Run, error) {
	book := record.New(record.Run{}, followers...)
	_, _, err := poolOf(itself).Run(ctx, spec(src), book)
	return book.Run(), err
}

func poolOf(begin func() (*exec.Cmd, error)) *sim.Pool {
	p := sim.NewPool(begin)
	p.Once = true
	return p
}

// guestMode is the argument that turns the test binary into a guest.
const guestMode = "guest-of-tests"

func itself() (*exec.Cmd, error) {
	path, err := os.Executable()
	return exec.Command(path, guestMode), err
}

// guestOfTests runs a guest with the applications chat and brittle.
func guestOfTests() {
	b := &brittle{stdout: os.Stdout, never: make(chan struct{}), ended: make(chan struct{})}
	Work(&untilEnd{os.Stdin, b.ended}, os.Stdout, []func() app.App{func() app.App { return chat.New() }, func() app.App { return b }})
}

// untilEnd is a reader that closes a channel at the end of its input.
type untilEnd struct {
	io.Reader
	ended chan struct{}
}

func (u *untilEnd) Read(b []byte) (int, error) {
	n, err := u.Reader.Read(b)
	if err != nil {
		close(u.ended)
	}
	return n, err
}

func TestRun(t *testing.T) {
	r, err := run(t.Context(), "peers alice bob\nall init\nlab sleep 5m\nexpect all members alive = 2\n")
	if err != nil || !r.OK() || r.Duration < 5*time.Minute || len(r.Steps) != 3 {
		t.Errorf("got the error %v after %s of virtual time, want at least 5m and 3 passed steps in %+v", err, r.Duration, r.Steps)
	}
}

func TestInterruptedRunHasARecord(t *testing.T) {
	ctx, cancel := context.WithCancelCause(t.Context())
	defer cancel(nil)
	enough := errors.New("enough")
	r, err := run(ctx, "peers alice bob\nall init\nlab sleep 1000h\n", func(c record.Change) {
		if c.Step != nil && c.Step.Text == "lab sleep 1000h" {
			cancel(enough)
		}
	})
	if !errors.Is(err, enough) || !r.Over || !r.Interrupted {
		t.Errorf("got the error %v, want %v and the complete record of an interrupted run in %+v", err, enough, r)
	}
}

// TestBeatsBetweenChecks checks that a run shows progress while peers join, which can take much real
// time and hardly any virtual time.
func TestBeatsBetweenChecks(t *testing.T) {
	t.Parallel()
	var between atomic.Bool
	task := &sim.Task{Spec: spec("peers alice bob\nall init\n")}
	s := newSimulation(task.Spec, nil)
	s.follow = func(record.Change) {}
	s.sent = func() {
		if now := time.Now(); !now.Truncate(checkEvery).Equal(now) {
			between.Store(true)
		}
	}
	_, err := newWorker(task, nil, nil).simulate(t.Context(), s)
	if err != nil || !between.Load() {
		t.Errorf("got error %v, want none, and a beat between two checks", err)
	}
}
