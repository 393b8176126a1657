package interp

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/peer/agent"
	"peerlab.example/peerlab/internal/testcoord/crew"
	testcoordv1 "peerlab.example/peerlab/proto/peerlab/testcoord/v1"
)

// openLab returns a lab without a runner. The test itself attaches the peers: see comes.
func openLab(t *testing.T, src string, opt testOptions) *fakeLab {
	t.Helper()
	l := newLab(t, src, testOptions{})
	l.open(opt)
	return l
}

// comes attaches a peer. It returns a function that ends the peer, and a channel with the result of
// Attach.
func comes(l *fakeLab, name string) (goes context.CancelFunc, ended <-chan error) {
	ctx, cancel := context.WithCancel(context.Background())
	ch := make(chan error, 1)
	p := &fakePeer{name: name, group: l.runner.group, log: event.New(name, 1000)}
	go func() {
		_, err := agent.Attach(ctx, l.runner.client, &testcoordv1.Hello{Name: name}, &command.Executor{Table: fakeTable(p)}, p.log)
		ch <- err
	}()
	synctest.Wait()
	return cancel, ch
}

// TestWaitForPeers checks the messages while peers attach, leave and return. Events from before the
// start of the run must not be recorded. The wait may be longer than the timeout of the suite,
// because the limit applies only after the wait.
func TestWaitForPeers(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		l := openLab(t, "timeout 1m\npeers alice bob carol\nall init\nexpect all members alive = 3\nexpect alice event joined x 3\n", testOptions{RunOptions: RunOptions{Options: crew.Options{StartTimeout: time.Hour}}})
		_, bob := comes(l, "bob")
		done := make(chan *result)
		go func() {
			r, err := l.run(context.Background())
			if err != nil {
				t.Error(err)
			}
			done <- r
		}()
		time.Sleep(time.Minute)
		alicesFirst, first := comes(l, "alice")
		synctest.Wait()
		for name, want := range map[string]codes.Code{"alice": codes.AlreadyExists, "dave": codes.NotFound} {
			if got := attachAs(t, l, &testcoordv1.Hello{Name: name}); got != want {
				t.Errorf("attaching %s returned code %v, want %v", name, got, want)
			}
		}
		time.Sleep(time.Minute)
		alicesFirst()
		if err := <-first; err == nil {
			t.Error("the first alice was not interrupted")
		}
		synctest.Wait()
		time.Sleep(time.Minute)
		_, carol := comes(l, "carol")
		_, alice := comes(l, "alice")
		r := <-done
		wantStatuses(t, l, r, "3 ok", "4 ok", "5 ok")
		if len(r.Problems) > 0 || r.Ready != 3*time.Minute {
			t.Errorf("result %+v, want no problems, and all peers ready after 3m", r)
		}
		for _, ended := range []<-chan error{alice, bob, carol} {
			if err := <-ended; err != nil {
				t.Error(err)
			}
		}
		if len(r.Lives) != 4 || r.Lives[0].End != "quit" { // alice attached twice
			t.Errorf("got %+v, want 4 lives, the first ended by quit", r.Lives)
		}
		wantOutput(t, l, "attached: bob\nwaiting for alice, carol (timeout 1h0m0s)\n  start --name alice\n  start --name carol\n",
			"attached alice (2 of 3; waiting for carol)\n", "detached alice (1 of 3; waiting for alice, carol)\n", "attached carol (2 of 3; waiting for alice)\n",
			"attached alice (3 of 3)\n", `refused "alice" from `, `peer "alice" is already attached`,
			`unknown peer "dave"; the suite has alice, bob, carol`)
	})
}

func TestMissingPeers(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		l := openLab(t, "peers alice bob carol\nall init\ncleanup\n  all noop\nend\n", testOptions{RunOptions: RunOptions{Options: crew.Options{StartTimeout: time.Minute}}})
		_, bob := comes(l, "bob")
		r, err := l.run(context.Background())
		if err == nil || err.Error() != "timed out after 1m0s waiting for peers to attach: alice, carol" {
			t.Error("want an error that names alice and carol, got", err)
		}
		wantStatuses(t, l, r, "2 skip", "4 skip")
		if r.OK() || len(r.Problems) != 1 || r.Duration != time.Minute {
			t.Errorf("result %+v, want a failed run with 1 problem after 1m", r)
		}
		wantOutput(t, l, "FAIL timed out after 1m0s waiting for peers to attach: alice, carol\n     | start such a peer with: start --name alice\n")
		if err := <-bob; err != nil { // the coordinator ended the run normally
			t.Error(err)
		}
	})
}

func TestInterruptedWhileWaiting(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		l := openLab(t, "peers alice bob\nall init\n", testOptions{})
		_, alice := comes(l, "alice")
		why := errors.New("enough")
		ctx, cancel := context.WithCancelCause(context.Background())
		time.AfterFunc(time.Second, func() { cancel(why) })
		r, err := l.run(ctx)
		if !errors.Is(err, why) || !r.Interrupted || len(r.Problems) > 0 {
			t.Errorf("error %v, result %+v, want an interrupted run without problems", err, r)
		}
		if err := <-alice; err != nil {
			t.Error(err)
		}
	})
}

// TestRefusals checks that refused peers cannot flood the terminal or write control characters to
// it.
func TestRefusals(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		l := openLab(t, "peers alice\nalice noop\n", testOptions{RunOptions: RunOptions{Options: crew.Options{StartTimeout: time.Minute}}})
		var err error
		for range 3 * 20 {
			p := &fakePeer{name: "x", group: l.runner.group, log: event.New("x", 10)}
			_, err = agent.Attach(context.Background(), l.runner.client, &testcoordv1.Hello{Name: "\x1b[2Jmallory\nFAIL " + strings.Repeat("x", 10000)}, &command.Executor{Table: fakeTable(p)}, p.log,
				agent.WhenAttached(func() { t.Error("a refused peer was attached") }))
		}
		if status.Code(err) != codes.NotFound || !strings.Contains(err.Error(), "refused: unknown peer") {
			t.Error("want a refusal, got", err)
		}
		_, alice := comes(l, "alice")
		r, err := l.run(context.Background())
		if err != nil || !r.OK() {
			t.Errorf("error %v, result %+v, want a passed run", err, r)
		}
		if n := strings.Count(l.out.String(), "note refused"); n != 20 || len(l.out.String()) > 20000 || strings.Contains(l.out.String(), "\x1b") {
			t.Errorf("%d refused peers are shown, want 20, in a short output without control characters:\n%q", n, l.out.String())
		}
		wantOutput(t, l, "further rejected peers are not shown")
		if err := <-alice; err != nil {
			t.Error(err)
		}
	})
}

// TestWaitForManyPeers checks that a long list of missing peers is shortened.
func TestWaitForManyPeers(t *testing.T) {
	t.Parallel()
	l := openLab(t, "peers p[1..100]\nall noop\n", testOptions{RunOptions: RunOptions{Options: crew.Options{StartTimeout: time.Millisecond}}})
	r, err := l.run(context.Background())
	if err == nil || r.OK() {
		t.Errorf("error %v, result %+v, want a failed run", err, r)
	}
	wantOutput(t, l, "p12 and 88 more (timeout 1ms)")
}
