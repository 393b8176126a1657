package peer

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/testkit/await"
	appv1 "peerlab.example/peerlab/proto/peerlab/app/v1"
)

func TestReceivePanics(t *testing.T) {
	inLab(t, func(l *testLab) {
		var a, b mail
		var log await.Output
		b.receive = func(_ app.Member, payload []byte) {
			if string(payload) == "bad" {
				panic(errors.New("cannot read this"))
			}
		}
		alice := l.joined("alice", mailing(&a))
		bob := l.joined("bob", mailing(&b), func(_ *Config, d *Deps) { d.Log = zerolog.New(&log) })
		to := alice.member(bob)
		err := a.peer.Send(context.Background(), to, []byte("bad"))
		if err == nil || !strings.Contains(err.Error(), "panicked") {
			t.Errorf("got %v", err)
		}
		if err := a.peer.Broadcast([]byte("bad")); err != nil {
			t.Error(err)
		}
		<-time.After(time.Second)
		b.busy.Store(false)
		if err := a.peer.Send(context.Background(), to, []byte("good")); err != nil {
			t.Error(err)
		}
		if got := b.said(); !slices.Equal(got, []string{"alice says good"}) {
			t.Errorf("bob received %q", got)
		}
		bob.leave()
		if n := strings.Count(log.String(), `"panic":"cannot read this"`); n != 2 || !strings.Contains(log.String(), "receive_test.go") {
			t.Errorf("the log has %d panics: %s", n, log.String())
		}
	})
}

// TestReceiveBlocks checks that a blocked Receive does not stop the peer and its other application.
// The number of waiting broadcasts is bounded, and the application can still be stopped.
func TestReceiveBlocks(t *testing.T) {
	inLab(t, func(l *testLab) {
		var a, b mail
		blocked := make(chan struct{})
		b.receive = func(app.Member, []byte) { <-blocked }
		alice, bob := l.joined("alice", mailing(&a)), l.joined("bob", mailing(&b))
		to := alice.member(bob)
		from := bob.member(alice)
		for range maxBroadcasts + 10 { // the last 10 are too many
			bob.onBroadcast("mail", from, 1, []byte("gossip"))
			<-time.After(time.Microsecond)
		}
		if n := bob.droppedFor("mail"); n != 10 {
			t.Errorf("%d broadcasts were dropped, want 10", n)
		}
		l.joined("carol") // membership still works
		bob.sees("alice", "bob", "carol")
		eventually(t, func() error {
			if !slices.Contains(bob.app.heard(), "carol joined") {
				return errors.New("the other application does not know of carol")
			}
			return nil
		})
		began := time.Now()
		bob.mustDo("mail stop")
		if took := time.Since(began); took > 3*time.Second {
			t.Errorf("stop took %s", took)
		}
		if _, err := bob.do("mail start"); !errors.Is(err, errBusy) {
			t.Errorf("start while Receive is blocked: got %v, want errBusy", err)
		}
		close(blocked)
		<-time.After(time.Millisecond)
		bob.mustDo("mail start")
		if err := a.peer.Send(context.Background(), to, []byte("hello")); err != nil {
			t.Error(err)
		}
		if got := b.said(); !slices.Equal(got, []string{"alice says gossip", "alice says hello"}) {
			t.Errorf("bob received %d: %.100q", len(got), got)
		}
	})
}

// droppedFor counts the events of messages dropped for an application.
func (p *testPeer) droppedFor(application string) (n int) {
	for r := p.deps.Events.Read(0); ; {
		e, _ := r.Try()
		if e == nil {
			return n
		}
		if e.GetDropped().GetApp() == application {
			n++
		}
	}
}

// TestResentMessages checks that a message that is sent again gets the same result, and is not
// received twice.
func TestResentMessages(t *testing.T) {
	inLab(t, func(l *testLab) {
		var a, b mail
		b.receive = func(_ app.Member, payload []byte) {
			if string(payload) == "bad" {
				panic("cannot read this")
			}
		}
		alice, bob := l.joined("alice", mailing(&a)), l.joined("bob", mailing(&b))
		alice.member(bob)
		bob.member(alice)
		bad, good := &appv1.Message{Seq: 5, Payload: []byte("bad")}, &appv1.Message{Seq: 7, Payload: []byte("good")}
		for range 2 {
			answer, err := bob.deliver(alice, bad, good)
			if err != nil || answer.GetReceived() != 7 || !slices.Equal(answer.GetFailed(), []uint64{5}) {
				t.Errorf("got %v, %v", answer, err)
			}
			b.busy.Store(false)
		}
		if got := b.said(); !slices.Equal(got, []string{"alice says good"}) {
			t.Errorf("bob received %q", got)
		}
	})
}

// TestForgetsUnknownSenders checks that an application does not accumulate records of unknown
// senders.
func TestForgetsUnknownSenders(t *testing.T) {
	inLab(t, func(l *testLab) {
		alice := l.joined("alice")
		h, id := alice.apps[0], alice.self().ID
		h.beginEpoch(id, 1)
		for i := range 1000 {
			h.beginEpoch(fmt.Sprint("unknown ", i), 1)
		}
		if n := len(h.senders); n > 40 || h.senders[id] == nil {
			t.Errorf("%d senders are remembered; alice is one of them: %t", n, h.senders[id] != nil)
		}
	})
}
