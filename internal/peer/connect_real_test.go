package peer

import (
	"context"
	"errors"
	"io"
	"net"
	"testing"

	"github.com/rs/zerolog"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/daemon"
	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/membership"
	"peerlab.example/peerlab/internal/network"
)

// BenchmarkConnection compares connections between applications with bare TCP, on loopback.
func BenchmarkConnection(b *testing.B) {
	ca, key, err := daemon.NewCA()
	if err != nil {
		b.Fatal(err)
	}
	b.Run("tcp", func(b *testing.B) {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			b.Fatal(err)
		}
		defer func() { _ = l.Close() }()
		near, err := net.Dial("tcp", l.Addr().String())
		if err != nil {
			b.Fatal(err)
		}
		far, err := l.Accept()
		if err != nil {
			b.Fatal(err)
		}
		benchmarkStream(b, near, far)
	})
	for _, c := range []struct {
		name     string
		security daemon.SecurityConfig
	}{{"peers", daemon.SecurityConfig{}}, {"peers-tls", daemon.SecurityConfig{CA: ca, CAKey: key, Hosts: []string{"127.0.0.1"}}}} {
		b.Run(c.name, func(b *testing.B) {
			alice, bob := realPeer(b, "alice", c.security), realPeer(b, "bob", c.security)
			meet(b, bob, alice)
			l, err := alice.Listen("data")
			if err != nil {
				b.Fatal(err)
			}
			near, err := bob.Connect(context.Background(), "alice", "data")
			if err != nil {
				b.Fatal(err)
			}
			far, err := l.Accept()
			if err != nil {
				b.Fatal(err)
			}
			benchmarkStream(b, near, far)
		})
	}
}

// benchmarkStream sends 64 KiB at a time from one end to the other.
func benchmarkStream(b *testing.B, near, far net.Conn) {
	b.Helper()
	received := make(chan int64)
	go func() {
		n, _ := io.Copy(struct{ io.Writer }{io.Discard}, struct{ io.Reader }{far}) // the structs prevent splice
		received <- n
	}()
	block := make([]byte, 64<<10)
	b.SetBytes(int64(len(block)))
	for b.Loop() {
		if _, err := near.Write(block); err != nil {
			b.Fatal(err)
		}
	}
	_ = near.Close()
	if n := <-received; n != int64(b.N*len(block)) {
		b.Errorf("%d bytes arrived, of %d", n, b.N*len(block))
	}
	_ = far.Close()
}

// TestRealSockets checks connections and packets on real sockets. The packets use the port number
// of gRPC.
func TestRealSockets(t *testing.T) {
	t.Parallel()
	alice, bob := realPeer(t, "alice", daemon.SecurityConfig{}), realPeer(t, "bob", daemon.SecurityConfig{})
	meet(t, bob, alice)
	l, err := alice.Listen("dice")
	if err != nil {
		t.Fatal(err)
	}
	near, err := bob.Connect(t.Context(), "alice", "dice")
	if err != nil {
		t.Fatal(err)
	}
	far, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	wantText(t, near, far, "question")
	wantText(t, far, near, "answer")

	a, err := alice.ListenPacket("dice")
	if err != nil {
		t.Fatal(err)
	}
	b, err := bob.ListenPacket("dice")
	if err != nil {
		t.Fatal(err)
	}
	wantPacket(t, b, a, "six")
	wantPacket(t, b, a, string(make([]byte, app.MaxPacket)))
	if err := errors.Join(bob.peer.Close(), bob.peer.Close()); err != nil {
		t.Errorf("closing twice: %v", err)
	}
	if _, err := far.Read(make([]byte, 1)); !errors.Is(err, io.EOF) {
		t.Errorf("read after the other peer has closed: got error %v, want EOF", err)
	}
}

// meet lets one peer join another.
func meet(t testing.TB, from, to *host) {
	t.Helper()
	if _, err := from.peer.membership().Join(context.Background(), []string{to.peer.self().Addr}); err != nil {
		t.Fatal(err)
	}
}

// realPeer starts a peer on loopback, as the only member of its group.
func realPeer(b testing.TB, name string, c daemon.SecurityConfig) *host {
	b.Helper()
	security, err := daemon.LoadSecurity(c)
	if err != nil {
		b.Fatal(err)
	}
	tuning, err := membership.Profile("local")
	if err != nil {
		b.Fatal(err)
	}
	p, err := New(Config{Name: name, Listen: "127.0.0.1:0", Gossip: "127.0.0.1:0", Tuning: tuning}, Deps{
		Faults: network.NewFaults(network.System(), 7), Security: security, Log: zerolog.Nop(), Events: event.New(name, 64),
		Apps: []app.App{&recorder{}}, Print: func(string) {},
	})
	if err != nil {
		b.Fatal(err)
	}
	if err := p.Start(context.Background()); err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { _ = p.Close() })
	if err := p.Init(context.Background(), b.Logf, false); err != nil {
		b.Fatal(err)
	}
	return p.apps[0]
}
