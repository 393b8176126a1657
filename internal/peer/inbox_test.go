package peer

import (
	"context"
	"fmt"
	"io"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/network"
	appv1 "peerlab.example/peerlab/proto/peerlab/app/v1"
)

// TestBusyReceiver breaks a sender's connection more often than its turn comes, as TCP does when the
// receiver reads nothing. The sender must still get a message through in each round, and its result.
func TestBusyReceiver(t *testing.T) {
	inLab(t, func(l *testLab) {
		const each, rounds = time.Second, 10
		var a, b, c, d mail
		var wires breaking
		var done atomic.Int32
		b.receive = func(app.Member, []byte) { <-time.After(each) }
		alice, bob := l.joined("alice", mailing(&a), breakable(&wires)), l.joined("bob", mailing(&b))
		carol, dave := l.joined("carol", mailing(&c)), l.joined("dave", mailing(&d))
		for _, p := range []*testPeer{alice, carol, dave} {
			p.member(bob)
			bob.member(p)
		}
		to := alice.member(bob)
		var want []string
		for i := range 100 {
			text := fmt.Sprint(i)
			want = append(want, "alice says "+text)
			mustPost(t, &a, to, text, func(err error) {
				if err == nil {
					done.Add(1)
				}
			})
			mustPost(t, &c, to, text, nil)
			mustPost(t, &d, to, text, nil)
		}
		for range 3 * rounds {
			<-time.After(each)
			wires.cut()
		}
		got := slices.DeleteFunc(b.said(), func(s string) bool { return !strings.HasPrefix(s, "alice") })
		if len(got) < rounds-2 || !slices.Equal(got, want[:len(got)]) || int(done.Load()) < len(got)-1 {
			t.Errorf("after %d rounds, bob has received %q, and alice has %d results", rounds, got, done.Load())
		}
	})
}

// TestSlowBatch checks that the results of early messages do not wait for the rest of their request.
func TestSlowBatch(t *testing.T) {
	inLab(t, func(l *testLab) {
		var a, b mail
		b.receive = func(app.Member, []byte) { <-time.After(time.Second) }
		alice, bob := l.joined("alice", mailing(&a)), l.joined("bob", mailing(&b))
		alice.member(bob)
		bob.member(alice)
		answer, err := bob.deliver(alice, &appv1.Message{Seq: 1}, &appv1.Message{Seq: 2}, &appv1.Message{Seq: 3})
		if err != nil || answer.GetReceived() != 1 {
			t.Errorf("the first response is %v, %v; want one for message 1", answer, err)
		}
	})
}

// TestBlockedReceiverKeepsNoDeadHandlers connects again and again while Receive blocks. Then the
// sender crashes.
func TestBlockedReceiverKeepsNoDeadHandlers(t *testing.T) {
	inLab(t, func(l *testLab) {
		var a, b mail
		var wires breaking
		blocked := make(chan struct{})
		defer close(blocked)
		b.receive = func(app.Member, []byte) { <-blocked }
		alice, bob := l.joined("alice", mailing(&a), breakable(&wires)), l.joined("bob", mailing(&b))
		bob.onBroadcast("mail", bob.member(alice), 1, nil) // takes the turn
		synctest.Wait()
		mustPost(t, &a, alice.member(bob), "hello", nil)
		for range 10 {
			<-time.After(time.Second)
			wires.cut()
		}
		<-time.After(time.Second)
		if n := mailHandlers(); n != 2 {
			t.Errorf("bob has %d handlers, want one for the waiting message and one for the connection", n)
		}
		alice.crash()
		bob.sees("bob")
		if n := mailHandlers(); n != 0 {
			t.Errorf("bob has %d handlers for a member that is lost", n)
		}
	})
}

// TestOneConnectionForEachSender checks that a new connection or gRPC stream closes the previous one.
func TestOneConnectionForEachSender(t *testing.T) {
	inLab(t, func(l *testLab) {
		var a, b mail
		alice, bob := l.joined("alice", mailing(&a)), l.joined("bob", mailing(&b))
		to := alice.member(bob)
		bob.member(alice)
		plain, err := alice.dialMember(context.Background(), network.RPC, to, hello{App: "mail"})
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = plain.Close() }()
		synctest.Wait()

		conn, err := alice.dial("", to.RPCAddr)
		if err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
		defer cancel()
		stream, err := appv1.NewAppServiceClient(conn).Deliver(ctx)
		if err != nil {
			t.Fatal(err)
		}
		claim := alice.Peer.claimFor(to)
		if err := stream.Send(&appv1.DeliverRequest{App: "mail", From: claim.GetFrom(), To: claim.GetTo(), Epoch: claim.GetEpoch()}); err != nil {
			t.Fatal(err)
		}
		_ = plain.SetReadDeadline(time.Now().Add(time.Second))
		if _, err := io.ReadAll(plain); err != nil {
			t.Errorf("the stream did not close the connection: %v", err)
		}

		if err := a.peer.Send(ctx, to, []byte("hello")); err != nil {
			t.Error(err)
		}
		if _, err := stream.Recv(); status.Code(err) != codes.Unavailable {
			t.Errorf("the stream ended with %v, want the code Unavailable", err)
		}
	})
}

func mustPost(t *testing.T, from *mail, to app.Member, text string, done func(error)) {
	t.Helper()
	if err := from.peer.Post(to, []byte(text), done); err != nil {
		t.Fatal(err)
	}
}

// mailHandlers counts the goroutines of this test that receive messages.
func mailHandlers() (n int) {
	synctest.Wait()
	all := make([]byte, 16<<20)
	stacks := string(all[:runtime.Stack(all, true)])
	bubble := regexp.MustCompile(`synctest bubble \d+\b.`).FindString(stacks) // the caller's stack comes first
	for stack := range strings.SplitSeq(stacks, "\n\n") {
		if strings.Contains(stack, bubble) && strings.Contains(stack, ".receiveAll(") {
			n++
		}
	}
	return n
}
