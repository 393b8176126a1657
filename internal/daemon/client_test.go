package daemon

import (
	"context"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/network"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
	nodev1 "peerlab.example/peerlab/proto/peerlab/node/v1"
)

// TestDialSlowNetwork connects over the longest round trip that the gossip profile wan accepts.
func TestDialSlowNetwork(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		memory := network.NewMemory()
		srv := NewServer(ServerConfig{Role: "peer", Name: "alice", Network: memory.Host("127.0.0.1"), Events: event.New("alice", 16), Log: zerolog.Nop()})
		if err := srv.Start(t.Context(), "127.0.0.1:0"); err != nil {
			t.Fatal(err)
		}
		faults := network.NewFaults(memory.Host("127.0.0.2"), 1)
		if _, err := faults.Set(network.Fault{Kind: network.Latency, Delay: 1500 * time.Millisecond}); err != nil {
			t.Fatal(err)
		}
		conn, err := Dial(faults, nil, srv.Addr())
		if err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		if _, err := nodev1.NewNodeServiceClient(conn).Version(ctx, &nodev1.VersionRequest{}); err != nil {
			t.Error(err)
		}
		_ = conn.Close()
		_ = srv.Close()
		_ = faults.Close()
	})
}

// TestDialReturningServer checks that calls succeed as soon as a server returns after a long
// absence.
func TestDialReturningServer(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const addr = "127.0.0.1:7000"
		memory := network.NewMemory()
		conn, err := Dial(memory.Host("127.0.0.2"), nil, addr)
		if err != nil {
			t.Fatal(err)
		}
		call := func() error {
			ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
			defer cancel()
			_, err := nodev1.NewNodeServiceClient(conn).Version(ctx, &nodev1.VersionRequest{}, grpc.WaitForReady(true))
			return err
		}
		for away := time.Minute; away < time.Minute+3*time.Second; away += 100 * time.Millisecond {
			for end := time.Now().Add(away); time.Now().Before(end); <-time.After(50 * time.Millisecond) {
				conn.Connect() // as frequent calls would do
			}
			srv := NewServer(ServerConfig{Role: "peer", Name: "alice", Network: memory.Host("127.0.0.1"), Events: event.New("alice", 16), Log: zerolog.Nop()})
			if err := srv.Start(t.Context(), addr); err != nil {
				t.Fatal(err)
			}
			if err := call(); err != nil {
				t.Errorf("call after %s without a server: %v", away, err)
			}
			_ = srv.Close()
		}
		_ = conn.Close()
	})
}

// TestDialCoordinator freezes a client before it can read an answer. After three hours, its stream
// still works.
func TestDialCoordinator(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		memory, events := network.NewMemory(), event.New("alice", 16)
		srv := NewServer(ServerConfig{Role: "coordinator", Network: memory.Host("127.0.0.1"), Events: events, Log: zerolog.Nop()})
		if err := srv.Start(t.Context(), "127.0.0.1:0"); err != nil {
			t.Fatal(err)
		}
		conn, err := DialCoordinator(memory.Host("127.0.0.2"), nil, srv.Addr())
		if err != nil {
			t.Fatal(err)
		}
		stream, err := eventv1.NewEventServiceClient(conn).WatchEvents(t.Context(), &eventv1.WatchEventsRequest{})
		if err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
		thaw := memory.Freeze("127.0.0.2")
		<-time.After(3 * time.Hour)
		thaw()
		events.Emit(&eventv1.Event{})
		if _, err := stream.Recv(); err != nil {
			t.Error(err)
		}
		_ = conn.Close()
		_ = srv.Close()
	})
}

// TestReason checks the errors for users whose gRPC connection failed.
func TestReason(t *testing.T) {
	t.Parallel()
	dir := makeCerts(t, "server")
	encrypted, _ := startServer(t, certOf(t, dir, "server", ""))
	web, err := StartHTTP(t.Context(), network.System(), nil, "--http", "127.0.0.1:0", Alive(), zerolog.Nop())
	if err != nil {
		t.Fatal(err)
	}
	call := func(addr string, s *Security) error {
		_, err := version(t, addr, s)
		return err
	}
	for _, tt := range []struct {
		err  error
		want string
	}{
		{call("127.0.0.1:1", nil), "dial tcp 127.0.0.1:1: "},
		{call(web.Addr(), nil), "this port speaks HTTP, not gRPC"},
		{call(encrypted.Addr(), certOf(t, dir, "server", makeCerts(t))), `authentication handshake failed: tls: failed to verify certificate: x509: certificate signed by unknown authority (possibly because of "x509: `},
		{status.Error(codes.Unavailable, `connection error: desc = "error reading server preface: EOF"`), "the server closed the connection; it may require TLS"},
		{fmt.Errorf("join: %w", status.Error(codes.NotFound, "no such group")), "no such group"},
		{io.EOF, "EOF"},
	} {
		if got := Reason(tt.err); !strings.HasPrefix(got, tt.want) {
			t.Errorf("%v: got the reason %q, want %q", tt.err, got, tt.want)
		}
	}
	if err := web.Close(t.Context()); err != nil {
		t.Error(err)
	}
}

func TestHungUp(t *testing.T) {
	t.Parallel()
	for message, want := range map[string]bool{
		`connection error: desc = "error reading server preface: EOF"`:          true,
		"write tcp 127.0.0.1:2->127.0.0.1:1: write: broken pipe":                true,
		"authentication handshake failed: read: connection reset by peer":       true,
		"dial tcp 127.0.0.1:1: connect: connection refused":                     false,
		"error reading server preface: remote error: tls: certificate required": false,
	} {
		if got := HungUp(status.Error(codes.Unavailable, message)); got != want {
			t.Errorf("%s: got %v, want %v", message, got, want)
		}
	}
}
