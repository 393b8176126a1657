package peer

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"testing"
	"time"

	"google.golang.org/grpc/codes"

	"peerlab.example/peerlab/internal/daemon"
	"peerlab.example/peerlab/internal/network"
	appv1 "peerlab.example/peerlab/proto/peerlab/app/v1"
)

// TestMailNeedsToken checks that a peer does not answer strangers who send messages or ask questions
// without the token of the lab, even if they know a true claim.
func TestMailNeedsToken(t *testing.T) {
	inLab(t, func(l *testLab) {
		var a, b mail
		lab := secured(t, daemon.SecurityConfig{Token: "sixteen bytes or more", Insecure: true})
		alice, bob := l.joined("alice", mailing(&a), lab), l.joined("bob", mailing(&b), lab)
		if err := a.peer.Send(context.Background(), alice.member(bob), []byte("hello")); err != nil {
			t.Fatal(err)
		}
		claim := alice.Peer.claimFor(alice.member(bob))
		other, err := daemon.LoadSecurity(daemon.SecurityConfig{Token: "another token of a lab"})
		if err != nil {
			t.Fatal(err)
		}
		guess := other.GossipKeys(alice.cfg.Group)()[0].Seal(nil, nil, nil, proofInput(claim))
		for _, what := range []hello{{App: "mail", Claim: claim}, {Claim: claim}, {Claim: claim, Proof: guess}, {App: "mail", Claim: claim, Proof: guess}, {}} {
			c, err := l.network.Host("10.0.0.99").Dial(context.Background(), network.RPC, bob.RPCAddr())
			if err != nil {
				t.Fatal(err)
			}
			text, _ := json.Marshal(what)
			if _, err := c.Write(append([]byte{appConnection}, text...)); err != nil {
				t.Fatal(err)
			}
			if got, _ := io.ReadAll(c); len(got) > 0 {
				t.Errorf("bob answers %q to %s", got, text)
			}
		}
	})
}

// TestWrongFrames checks that a member with wrong frames loses only its connection.
func TestWrongFrames(t *testing.T) {
	inLab(t, func(l *testLab) {
		var a, b mail
		alice, bob := l.joined("alice", mailing(&a)), l.joined("bob", mailing(&b))
		to := alice.member(bob)
		bob.member(alice)
		for text, want := range map[string]codes.Code{
			"\xff\xff\xff\xff":         codes.InvalidArgument, // the length
			"\x00\x00\x00\x04\xffwhat": codes.Unknown,
			"\x00\x00\x00\x00":         codes.OK, // the end
		} {
			c, err := alice.dialMember(context.Background(), network.RPC, to, hello{App: "mail"})
			if err != nil {
				t.Fatal(err)
			}
			if _, err := io.WriteString(c, text); err != nil {
				t.Fatal(err)
			}
			answer := &appv1.DeliverResponse{}
			_ = newFrameConn(c).read(answer) // io.EOF without an answer
			if got := codes.Code(answer.GetCode()); got != want {
				t.Errorf("after %q, bob answers %v, want the code %v", text, answer, want)
			}
			_ = c.Close()
		}
		if err := a.peer.Send(context.Background(), to, []byte("hello")); err != nil {
			t.Error(err)
		}
	})
}

// TestResults checks that a result comes at once if the application wants it, and that messages without
// one leave the queue soon.
func TestResults(t *testing.T) {
	inLab(t, func(l *testLab) {
		var a, b mail
		alice, bob := l.joined("alice", mailing(&a)), l.joined("bob", mailing(&b))
		to := alice.member(bob)
		for i := range 100 {
			if err := a.peer.Post(to, []byte(fmt.Sprint(i)), nil); err != nil {
				t.Fatal(err)
			}
			<-time.After(time.Millisecond)
		}
		<-time.After(askEvery)
		h := a.peer.(*host)
		h.mu.Lock()
		if waiting := len(h.outboxes[to.ID].queue); waiting > 0 || len(b.said()) != 100 {
			t.Errorf("%d messages wait, and %d were received; want 0 and 100", waiting, len(b.said()))
		}
		h.mu.Unlock()
		for range 10 {
			began := time.Now()
			result := make(chan error)
			if err := a.peer.Post(to, nil, func(err error) { result <- err }); err != nil {
				t.Fatal(err)
			}
			if err := <-result; err != nil || time.Since(began) > time.Millisecond {
				t.Errorf("the result %v took %s", err, time.Since(began))
			}
		}
	})
}
