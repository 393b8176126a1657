package peer

import (
	"context"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/grpc"
	"pgregory.net/rapid"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/testkit/property"
	appv1 "peerlab.example/peerlab/proto/peerlab/app/v1"
)

// breaking is a network whose connections a test can break.
type breaking struct {
	network.Network
	mu    sync.Mutex
	conns []net.Conn
}

func (b *breaking) Dial(ctx context.Context, c network.Channel, addr string) (net.Conn, error) {
	conn, err := b.Network.Dial(ctx, c, addr)
	if err == nil && c == network.RPC {
		b.mu.Lock()
		defer b.mu.Unlock()
		b.conns = append(b.conns, conn)
	}
	return conn, err
}

// breakable gives a peer such a network.
func breakable(b *breaking) func(*Config, *Deps) {
	return func(_ *Config, d *Deps) {
		b.Network = d.Faults
		d.Faults = network.NewFaults(b, 7)
	}
}

// cut closes all open connections.
func (b *breaking) cut() {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, c := range b.conns {
		_ = c.Close()
	}
	b.conns = nil
}

// receipts collects the results that Post reports, by message number.
type receipts struct {
	mu      sync.Mutex
	results map[int]error
}

func (r *receipts) done(i int) func(error) {
	return func(err error) {
		r.mu.Lock()
		defer r.mu.Unlock()
		if _, twice := r.results[i]; twice {
			panic(fmt.Sprintf("message %d has two results", i))
		}
		r.results[i] = err
	}
}

// wait waits for the results of n messages, and returns the numbers of those that were received.
func (r *receipts) wait(t *testing.T, n int) (received []int) {
	t.Helper()
	eventually(t, func() error {
		r.mu.Lock()
		defer r.mu.Unlock()
		if len(r.results) < n {
			return fmt.Errorf("%d of %d messages have a result", len(r.results), n)
		}
		return nil
	})
	for i := range n {
		if r.results[i] == nil {
			received = append(received, i)
		}
	}
	return received
}

// TestPostWithFailures checks that messages arrive in order and at most once, whatever fails. A
// message for which Post reports nil must have arrived.
func TestPostWithFailures(t *testing.T) {
	inLab(t, func(l *testLab) {
		var a, b mail
		var wires breaking
		alice := l.joined("alice", mailing(&a), breakable(&wires))
		bob := l.joined("bob", mailing(&b))
		b.receive = func(app.Member, []byte) { <-time.After(time.Millisecond) } // so that connections can break during Receive
		to := alice.member(bob)
		sent, results := 0, &receipts{results: map[int]error{}}
		events := map[string]func(r *rapid.T){
			"posts": func(r *rapid.T) {
				for range rapid.IntRange(1, 50).Draw(r, "messages") {
					if err := a.peer.Post(to, []byte(strconv.Itoa(sent)), results.done(sent)); err != nil {
						r.Fatal(err)
					}
					sent++
				}
			},
			"the connections break": func(*rapid.T) { wires.cut() },
			"time passes":           func(r *rapid.T) { <-time.After(time.Duration(rapid.IntRange(1, 100).Draw(r, "ms")) * time.Millisecond) },
			"a late frame arrives": func(r *rapid.T) {
				if last := b.heardUpTo(alice); last > 0 {
					m := &appv1.Message{Seq: rapid.Uint64Range(1, last).Draw(r, "seq"), Payload: []byte("late")}
					_, _ = bob.deliver(alice, m) // it fails if the connection breaks
				}
			},
			"the application restarts": func(*rapid.T) {
				bob.mustDo("mail stop")
				bob.mustDo("mail start")
			},
		}
		names := slices.Sorted(maps.Keys(events))
		property.Check(t, func(r *rapid.T) {
			for range rapid.IntRange(1, 10).Draw(r, "events") {
				events[rapid.SampledFrom(names).Draw(r, "event")](r)
			}
		})
		received := results.wait(t, sent)
		var got []int
		for _, said := range b.said() {
			i, err := strconv.Atoi(strings.TrimPrefix(said, "alice says "))
			if err != nil || len(got) > 0 && i <= got[len(got)-1] {
				t.Errorf("the message %q came after message %d", said, got[len(got)-1])
			}
			got = append(got, i)
		}
		for _, i := range received {
			if _, found := slices.BinarySearch(got, i); !found {
				t.Errorf("message %d was reported as received, but was not", i)
			}
		}
		if len(received) < sent/2 {
			t.Errorf("only %d of %d messages were received", len(received), sent)
		}
		if slices.Contains(b.heard(), "two calls of Receive at a time") {
			t.Error("two calls of Receive ran at the same time")
		}
	})
}

// heardUpTo returns the number of the latest message from a peer.
func (m *mail) heardUpTo(from *testPeer) uint64 {
	in, id := m.peer.(*host), from.membership().Self().ID
	if h := in.confirmedSender(id, from.epoch(id, m.peer.Self().ID)); h != nil {
		h.busy <- struct{}{}
		defer func() { <-h.busy }()
		return h.last
	}
	return 0
}

// deliver sends messages from another peer to this peer, on a new stream.
func (p *testPeer) deliver(from *testPeer, messages ...*appv1.Message) (*appv1.DeliverResponse, error) {
	p.lab.t.Helper()
	id, to := from.membership().Self().ID, p.membership().Self().ID
	return p.claim(from, &appv1.DeliverRequest{From: id, To: to, Epoch: from.epoch(id, to), Messages: messages})
}

// claim opens a stream from one peer to another and sends this first request, which may name a
// false sender.
func (p *testPeer) claim(caller *testPeer, first *appv1.DeliverRequest) (*appv1.DeliverResponse, error) {
	p.lab.t.Helper()
	conn, err := caller.dial("", p.Addr())
	if err != nil {
		p.lab.t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	stream, err := appv1.NewAppServiceClient(conn).Deliver(ctx, grpc.WaitForReady(true))
	if err != nil {
		return nil, err
	}
	first.App = "mail"
	_ = stream.Send(first) // Recv returns the error
	return stream.Recv()
}

// TestPostWithoutResult posts with a nil function, and with one that panics. Both messages arrive,
// and the sender keeps running.
func TestPostWithoutResult(t *testing.T) {
	inLab(t, func(l *testLab) {
		var a, b mail
		alice, bob := l.joined("alice", mailing(&a)), l.joined("bob", mailing(&b))
		for _, done := range []func(error){nil, func(error) { panic("done") }} {
			if err := a.peer.Post(alice.member(bob), []byte("hello"), done); err != nil {
				t.Error(err)
			}
		}
		alice.leave() // delivers what waits
		if got := b.said(); len(got) != 2 {
			t.Errorf("bob received %q, want two messages", got)
		}
	})
}
