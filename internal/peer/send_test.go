package peer

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/network"
	appv1 "peerlab.example/peerlab/proto/peerlab/app/v1"
)

// mail is an application that receives messages. A test can set what Receive does.
type mail struct {
	*recorder
	receive func(from app.Member, payload []byte)
	busy    atomic.Bool
}

func (*mail) Name() string { return "mail" }

func (m *mail) Receive(from app.Member, payload []byte) {
	if m.busy.Swap(true) {
		m.note("two calls of Receive at a time")
	}
	defer m.busy.Store(false)
	if m.receive != nil {
		m.receive(from, payload)
	}
	m.note("%s says %s", from.Name, payload)
}

// said returns the messages that the application has received.
func (m *mail) said() []string {
	return slices.DeleteFunc(m.heard(), func(s string) bool { return !strings.Contains(s, " says ") })
}

// mailing adds the application to a peer.
func mailing(m *mail) func(*Config, *Deps) {
	m.recorder = &recorder{}
	return func(_ *Config, d *Deps) { d.Apps = append(d.Apps, m) }
}

// member waits until this peer knows the address and the applications of another peer.
func (p *testPeer) member(other *testPeer) app.Member {
	p.lab.t.Helper()
	var m app.Member
	eventually(p.lab.t, func() error {
		found, err := p.find(other.Name())
		if m = found; err == nil && (m.RPCAddr == "" || !m.Runs("mail")) {
			err = fmt.Errorf("%s has announced %v", m.Name, m.Apps)
		}
		return err
	})
	return m
}

func TestSend(t *testing.T) {
	inLab(t, func(l *testLab) {
		var a, b, c mail
		alice, bob := l.joined("alice", mailing(&a)), l.joined("bob", mailing(&b))
		l.joined("carol", mailing(&c))
		for i := range 3 {
			if err := a.peer.Send(context.Background(), alice.member(bob), []byte(fmt.Sprint(i))); err != nil {
				t.Fatal(err)
			}
			// The test need not wait: nil means that bob has received the message.
			if got := b.said(); len(got) != i+1 || got[i] != fmt.Sprint("alice says ", i) {
				t.Fatalf("bob received %q", got)
			}
		}
		if err := b.peer.Send(context.Background(), b.peer.Self(), []byte("myself")); err != nil {
			t.Fatal(err)
		}
		if err := b.peer.Send(context.Background(), b.peer.Self(), make([]byte, app.MaxSend)); err != nil {
			t.Fatal(err)
		}
		if got := b.said(); got[3] != "bob says myself" || len(got) != 5 {
			t.Errorf("bob received %d messages; the fourth is %q", len(got), got[3])
		}
		if got := append(a.said(), c.said()...); len(got) != 0 {
			t.Errorf("others received %q", got)
		}
		if _, ok := bob.server.GetServiceInfo()[appv1.AppService_ServiceDesc.ServiceName]; !ok {
			t.Error("bob's server does not have the AppService")
		}
	})
}

// TestSlowReceiver checks that Post refuses messages when the queue for a slow receiver is full,
// and that other receivers still get their messages.
func TestSlowReceiver(t *testing.T) {
	inLab(t, func(l *testLab) {
		var a, b, c mail
		blocked := make(chan struct{})
		b.receive = func(app.Member, []byte) { <-blocked }
		alice, bob, carol := l.joined("alice", mailing(&a)), l.joined("bob", mailing(&b)), l.joined("carol", mailing(&c))
		toBob, toCarol := alice.member(bob), alice.member(carol)
		results := &receipts{results: map[int]error{}}
		payload := make([]byte, 1000)
		n, began := 0, time.Now()
		for ; ; n++ {
			if err := a.peer.Post(toBob, payload, results.done(n)); err != nil {
				if !errors.Is(err, app.ErrFull) || n != maxQueued {
					t.Errorf("after %d messages, Post returned %v; want %v after %d messages", n, err, app.ErrFull, maxQueued)
				}
				break
			}
		}
		if took := time.Since(began); took > 0 {
			t.Errorf("Post waited for %s", took)
		}
		if err := a.peer.Send(context.Background(), toCarol, []byte("hello")); err != nil {
			t.Error(err)
		}
		close(blocked)
		if received := results.wait(t, n); len(received) != n || len(b.said()) != n {
			t.Errorf("of %d messages, %d were received", n, len(b.said()))
		}
	})
}

// TestFrozenReceiver freezes a peer until it counts as lost. When it continues, it gets only new
// messages.
func TestFrozenReceiver(t *testing.T) {
	inLab(t, func(l *testLab) {
		var a, b mail
		alice, bob := l.joined("alice", mailing(&a)), l.joined("bob", mailing(&b))
		to := alice.member(bob)
		if err := a.peer.Send(context.Background(), to, []byte("before")); err != nil {
			t.Fatal(err)
		}
		thaw := l.network.Freeze(bob.host)
		results := &receipts{results: map[int]error{}}
		if err := a.peer.Post(to, []byte("meanwhile"), results.done(0)); err != nil {
			t.Fatal(err)
		}
		results.wait(t, 1)
		if err := results.results[0]; !errors.Is(err, app.ErrGone) {
			t.Errorf("Post reported %v, want %v", err, app.ErrGone)
		}
		thaw()
		alice.sees("alice", "bob")
		if err := a.peer.Send(context.Background(), alice.member(bob), []byte("after")); err != nil {
			t.Error(err)
		}
		<-time.After(time.Minute)
		if got := b.said(); got[len(got)-1] != "alice says after" {
			t.Errorf("bob received %q", got)
		}
	})
}

// TestStopDeliversQueue checks that posted messages are still delivered when the application stops,
// but only within flushWait.
func TestStopDeliversQueue(t *testing.T) {
	inLab(t, func(l *testLab) {
		var a, b mail
		const each = 300 * time.Millisecond
		b.receive = func(app.Member, []byte) { <-time.After(each) }
		alice, bob := l.joined("alice", mailing(&a)), l.joined("bob", mailing(&b))
		to := alice.member(bob)
		results := &receipts{results: map[int]error{}}
		for i := range 100 {
			if err := a.peer.Post(to, nil, results.done(i)); err != nil {
				t.Fatal(err)
			}
		}
		began := time.Now()
		if err := a.peer.(*host).halt(context.Background()); err != nil {
			t.Fatal(err)
		}
		if took := time.Since(began).Round(time.Millisecond); took != flushWait {
			t.Errorf("the stop took %s, want %s", took, flushWait)
		}
		delivered := len(b.said())
		if want := int(flushWait / each); delivered != want {
			t.Errorf("%d messages were delivered in %s, want %d", delivered, flushWait, want)
		}
		// Bob confirms several messages at once, so some confirmations may come too late.
		if got := len(results.wait(t, 100)); got > delivered {
			t.Errorf("%d messages were reported as received, but only %d were delivered", got, delivered)
		}
		if err := a.peer.Post(to, nil, nil); !errors.Is(err, app.ErrNotStarted) {
			t.Errorf("after the stop, Post returned %v, want %v", err, app.ErrNotStarted)
		}
	})
}

func TestSendErrors(t *testing.T) {
	inLab(t, func(l *testLab) {
		var a, b, c mail
		alice, bob := l.joined("alice", mailing(&a)), l.joined("bob", mailing(&b))
		carol := l.joined("carol", mailing(&c))
		l.joined("dave") // without the application
		to, toCarol := alice.member(bob), alice.member(carol)
		alice.sees("alice", "bob", "carol", "dave")
		toDave, err := alice.find("dave")
		if err != nil {
			t.Fatal(err)
		}
		refused := func(to app.Member, payload []byte, want error, says string) {
			t.Helper()
			err := a.peer.Send(context.Background(), to, payload)
			if err == nil || !strings.Contains(err.Error(), says) || want != nil && !errors.Is(err, want) {
				t.Errorf("got the error %v, want the text %q and the cause %v", err, says, want)
			}
		}
		refused(to, make([]byte, app.MaxSend+1), nil, "send to bob: the message has 1048577 bytes; the limit is 1048576")
		refused(app.Member{Name: "nobody", ID: "x"}, nil, app.ErrGone, "send to nobody: the member is gone: its id is unknown")
		refused(toDave, nil, app.ErrNotRunning, "send to dave: the application does not run there")
		bob.mustDo("mail stop")
		refused(to, nil, app.ErrNotRunning, "the application is not started")
		bob.mustDo("mail start")
		if err := a.peer.Send(context.Background(), to, []byte("again")); err != nil {
			t.Error(err)
		}
		canceled, cancel := context.WithCancel(context.Background())
		cancel()
		if err := a.peer.Send(canceled, to, nil); !errors.Is(err, context.Canceled) {
			t.Errorf("Send with a canceled context returned %v", err)
		}
		carol.leave()
		eventually(t, func() error {
			if m, err := alice.find("carol"); err != nil || m.Live() {
				return fmt.Errorf("carol is %s to alice: %w", m.State, err)
			}
			return nil
		})
		refused(toCarol, nil, app.ErrGone, "send to carol: the member is gone: left")
		bob.mustDo("member leave")
		bob.mustInit() // a new member at the same address, which alice may not know yet
		refused(to, nil, app.ErrGone, "the member is gone: ")
	})
}

// split sets a fault at peers.
func split(t *testing.T, rule string, peers ...*testPeer) {
	t.Helper()
	r, err := network.ParseFault(rule)
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range peers {
		if _, err := p.faults.Set(r); err != nil {
			t.Fatal(err)
		}
	}
}

// TestSendRetries checks that Send retries until the receiver answers, the context ends or the
// receiver is gone.
func TestSendRetries(t *testing.T) {
	inLab(t, func(l *testLab) {
		var a, b mail
		alice, bob := l.joined("alice", mailing(&a)), l.joined("bob", mailing(&b))
		to := alice.member(bob)
		bob.member(alice)
		began := time.Now()
		ctx, cancel := context.WithTimeout(context.Background(), 200*time.Millisecond)
		defer cancel()
		split(t, "partition alice | bob", alice, bob)
		err := a.peer.Send(ctx, to, []byte("too soon"))
		if took := time.Since(began); !errors.Is(err, context.DeadlineExceeded) || took != 200*time.Millisecond {
			t.Errorf("after %s, Send returned %v; want %v after 200ms", took, err, context.DeadlineExceeded)
		}
		healed := time.AfterFunc(500*time.Millisecond, func() {
			alice.faults.HealAll()
			bob.faults.HealAll()
		})
		defer healed.Stop()
		if err := a.peer.Send(context.Background(), to, []byte("in time")); err != nil {
			t.Error(err)
		}
		if got := b.said(); got[len(got)-1] != "alice says in time" {
			t.Errorf("bob received %q", got)
		}
		split(t, "partition alice bootstrap | bob", alice, bob)
		began = time.Now()
		err = a.peer.Send(context.Background(), to, []byte("never"))
		if took := time.Since(began); !errors.Is(err, app.ErrGone) || took > sendTimeout {
			t.Errorf("after %s, Send returned %v; want %v within %s", took, err, app.ErrGone, sendTimeout)
		}
		alice.sees("alice")
	})
}

// TestSendTimeout checks that Send gives up after sendTimeout if the caller sets no deadline and
// the receiver stays alive but does not answer.
func TestSendTimeout(t *testing.T) {
	inLab(t, func(l *testLab) {
		var a, b mail
		b.receive = func(app.Member, []byte) { <-time.After(time.Minute) }
		alice, bob := l.joined("alice", mailing(&a)), l.joined("bob", mailing(&b))
		to := alice.member(bob)
		began := time.Now()
		err := a.peer.Send(context.Background(), to, nil)
		if took := time.Since(began); !errors.Is(err, context.DeadlineExceeded) || took != sendTimeout {
			t.Errorf("after %s, Send returned %v; want %v after %s", took, err, context.DeadlineExceeded, sendTimeout)
		}
		<-time.After(time.Minute)
	})
}

// TestUnknownSender checks that a message can arrive before the gossip about its sender. The
// receiver then asks for a retry.
func TestUnknownSender(t *testing.T) {
	inLab(t, func(l *testLab) {
		var a, b mail
		alice, bob := l.joined("alice", mailing(&a)), l.peer("bob", mailing(&b))
		bob.mustDo("member create")
		bob.mustDo("member start")
		hello := &appv1.Message{Seq: 1, Payload: []byte("hello")}
		if _, err := alice.deliver(bob, hello); status.Code(err) != codes.Unavailable {
			t.Errorf("got %v, want the code Unavailable, which makes bob try again", err)
		}
		bob.mustInit()
		alice.member(bob)
		if _, err := alice.deliver(bob, hello); err != nil {
			t.Error(err)
		}
		if got := a.said(); !slices.Equal(got, []string{"bob says hello"}) {
			t.Errorf("alice received %q", got)
		}
	})
}

// TestLostReceiverWithFullConnection checks that a peer keeps working while it closes the
// connection to a member that was lost and reads nothing.
func TestLostReceiverWithFullConnection(t *testing.T) {
	inLab(t, func(l *testLab) {
		var a, b mail
		alice, bob := l.joined("alice", mailing(&a)), l.joined("bob", mailing(&b))
		to := alice.member(bob)
		if err := a.peer.Send(context.Background(), to, []byte("hello")); err != nil {
			t.Fatal(err)
		}
		thaw := l.network.Freeze(bob.host)
		defer thaw()
		results := &receipts{results: map[int]error{}}
		for i := range 3 { // more than fits into the connection
			if err := a.peer.Post(to, make([]byte, app.MaxSend), results.done(i)); err != nil {
				t.Fatal(err)
			}
		}
		results.wait(t, 3) // bob is lost
		for range 100 {
			<-time.After(100 * time.Millisecond)
			if n := alice.Alive(); n != 1 {
				t.Fatalf("%d members are alive, want 1", n)
			}
		}
	})
}
