package interp

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/peer/agent"
	"peerlab.example/peerlab/internal/testcoord/crew"
	bootstrapv1 "peerlab.example/peerlab/proto/peerlab/bootstrap/v1"
	testcoordv1 "peerlab.example/peerlab/proto/peerlab/testcoord/v1"
)

// attachAs attaches with a Hello, and returns the resulting status code.
func attachAs(t *testing.T, l *fakeLab, hello *testcoordv1.Hello) codes.Code {
	t.Helper()
	_, err := agent.Attach(context.Background(), l.runner.client, hello, &command.Executor{Table: fakeTable(nil)}, event.New("x", 1))
	return status.Code(err)
}

func TestAttachIsRefused(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		l := newLab(t, "peers alice\nalice sleep 10s\n", testOptions{})
		if got := attachAs(t, l, &testcoordv1.Hello{Name: "alice"}); got != codes.FailedPrecondition {
			t.Errorf("attaching before the start returned code %v, want FailedPrecondition", got)
		}
		done := make(chan struct{})
		go func() {
			defer close(done)
			if r, err := l.run(context.Background()); err != nil || !r.OK() {
				t.Errorf("error %v, result %+v, want a passed run", err, r)
			}
		}()
		time.Sleep(time.Second)
		for name, want := range map[string]codes.Code{"": codes.NotFound, "mallory\x1b[2J": codes.NotFound, "alice": codes.AlreadyExists} {
			if got := attachAs(t, l, &testcoordv1.Hello{Name: name}); got != want {
				t.Errorf("attaching %q returned code %v, want %v", name, got, want)
			}
		}
		stream, err := l.runner.client.Attach(context.Background())
		if err != nil {
			t.Fatal(err)
		}
		_ = stream.Send(&testcoordv1.AttachRequest{What: &testcoordv1.AttachRequest_Done{}})
		if _, err := stream.Recv(); status.Code(err) != codes.InvalidArgument {
			t.Errorf("attaching without a hello returned %v, want code InvalidArgument", err)
		}
		<-done
		if got := attachAs(t, l, &testcoordv1.Hello{Name: "alice"}); got != codes.Unavailable {
			t.Errorf("attaching after the end returned code %v, want Unavailable", got)
		}
	})
}

// TestWithoutRunner runs a suite without a runner. The peers attach on their own, and the
// coordinator cannot kill or restart them.
func TestWithoutRunner(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		l := newLab(t, "peers alice bob\nall init\nexpect all members alive = 2\nlab kill bob\nlab restart bob\nbob noop\nlab stop bob\nlab restart bob\n",
			testOptions{})
		runner := l.runner
		l.open(testOptions{RunOptions: RunOptions{KeepGoing: true}})
		alice, _ := runner.Start(context.Background(), "alice", nil)
		bob, _ := runner.Start(context.Background(), "bob", nil)
		r, err := l.run(context.Background())
		wantStatuses(t, l, r, "2 ok", "3 ok", "4 FAIL", "5 FAIL", "6 ok", "7 ok", "8 FAIL")
		if err != nil {
			t.Error(err)
		}
		wantOutput(t, l, "cannot kill a peer it did not start", "cannot restart a peer it did not start")
		<-alice.Done()
		<-bob.Done()
	})
}

// TestLostEvents checks that expectations fail if they need every event and some were lost.
func TestLostEvents(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		l := newLab(t, "peers alice bob\nall init\nalice noop\nexpect bob event message\nexpect bob event message x 50\nbob noop\n", testOptions{RunOptions: RunOptions{KeepGoing: true}})
		l.runner.keep = 10
		go func() {
			time.Sleep(100 * time.Millisecond)
			alice := l.runner.get("alice")
			for i := range 50 {
				alice.group.message(alice.fakePeer, fmt.Sprint(i))
			}
		}()
		r, _ := l.run(context.Background())
		wantStatuses(t, l, r, "2 ok", "3 ok", "4 ok", "5 FAIL", "6 ok")
		wantOutput(t, l, "events of bob were lost in transit, so this cannot be checked")
	})
}

// TestManyEvents sends several batches of events, and output in many pieces.
func TestManyEvents(t *testing.T) {
	t.Parallel()
	l, r, _ := runSuite(t, "peers alice bob\nall init\nalice noop\nexpect bob event message x 900\nalice echo "+strings.Repeat("x", 3000)+"\n"+
		"expect alice output ~ ^x{1000}x{1000}x{1000}$\n", testOptions{}, func(l *fakeLab, _ context.CancelFunc) {
		time.Sleep(time.Second)
		alice := l.runner.get("alice")
		for i := range 900 {
			alice.group.message(alice.fakePeer, fmt.Sprint(i))
		}
	})
	wantStatuses(t, l, r, "2 ok", "3 ok", "4 ok", "5 ok", "6 ok")
}

// rosters is a bootstrap service that streams sizes of a roster.
type rosters struct {
	bootstrapv1.BootstrapServiceClient
	sizes []uint32
}

func (r *rosters) Watch(ctx context.Context, _ *bootstrapv1.WatchRequest, _ ...grpc.CallOption) (grpc.ServerStreamingClient[bootstrapv1.WatchResponse], error) {
	return &rosterStream{ctx: ctx, rosters: r}, nil
}

type rosterStream struct {
	grpc.ClientStream
	ctx context.Context
	*rosters
}

// Recv returns a size each second.
func (s *rosterStream) Recv() (*bootstrapv1.WatchResponse, error) {
	select {
	case <-s.ctx.Done():
		return nil, s.ctx.Err()
	case <-time.After(time.Second):
	}
	if len(s.sizes) == 0 {
		<-s.ctx.Done()
		return nil, s.ctx.Err()
	}
	n := s.sizes[0]
	s.sizes = s.sizes[1:]
	return &bootstrapv1.WatchResponse{Roster: &bootstrapv1.Roster{Count: n}}, nil
}

func TestRoster(t *testing.T) {
	t.Parallel()
	l, r, _ := runSuite(t, "peers alice bob\nexpect all roster size = 1\nexpect alice roster size >= 2\nexpect bob within 1s roster size = 0\n",
		testOptions{RunOptions: RunOptions{Options: crew.Options{Bootstrap: &rosters{sizes: []uint32{0, 1, 2}}}}}, nil)
	wantStatuses(t, l, r, "2 ok", "3 ok", "4 FAIL")
	if r.Duration != 4*time.Second {
		t.Errorf("the run took %s, want 4s", r.Duration)
	}
	wantOutput(t, l, "roster size 2")
}

// TestCoordinatorIsLost checks that a peer ends its commands and returns an error if the
// coordinator disappears.
func TestCoordinatorIsLost(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		l := newLab(t, "alice sleep 1h\n", testOptions{})
		l.open(testOptions{RunOptions: RunOptions{Options: crew.Options{StepTimeout: time.Hour}}})
		ended := make(chan error)
		go func() {
			p := &fakePeer{name: "alice", group: l.runner.group, log: event.New("alice", 10)}
			_, err := agent.Attach(context.Background(), l.runner.client, &testcoordv1.Hello{Name: "alice"}, &command.Executor{Table: fakeTable(p)}, p.log)
			ended <- err
		}()
		go func() {
			time.Sleep(time.Second)
			l.server.Stop()
		}()
		r, _ := l.run(context.Background())
		if r.OK() || len(r.Problems) != 1 {
			t.Errorf("result %+v, want a failed run with 1 problem", r)
		}
		if err := <-ended; err == nil || !strings.Contains(err.Error(), "the coordinator") {
			t.Error("want an error about the coordinator, got", err)
		}
	})
}

func TestQuitEndsOtherCommands(t *testing.T) {
	t.Parallel()
	l, r, err := runSuite(t, "peers alice bob\nalice,bob noop\nalice quit\nall noop\nlab sleep 10ms\nalice noop\n", testOptions{RunOptions: RunOptions{KeepGoing: true}}, nil)
	wantStatuses(t, l, r, "2 ok", "3 ok", "4 ok", "5 ok", "6 FAIL")
	if err != nil || len(r.Problems) != 0 {
		t.Errorf("error %v, result %+v, want no problems", err, r)
	}
	wantOutput(t, l, "alice has ended (quit)")
}
