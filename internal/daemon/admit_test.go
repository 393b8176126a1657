package daemon

import (
	"context"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/status"

	"peerlab.example/peerlab/internal/network"
	nodev1 "peerlab.example/peerlab/proto/peerlab/node/v1"
)

// The server refuses a call without a token before a message arrives, so strangers cannot fill its
// memory with messages.
func TestEarlyRefusal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m, calls := network.NewMemory(), &ended{}
		srv := NewServer(ServerConfig{
			Role: "peer", Network: m.Host("10.0.0.1"), Security: load(t, SecurityConfig{Token: labToken, Insecure: true}), Log: zerolog.Nop(), Observer: calls,
		})
		if err := srv.Start(t.Context(), "10.0.0.1:7000"); err != nil {
			t.Fatal(err)
		}
		defer func() { _ = srv.Close() }()
		conn, err := Dial(m.Host("10.0.0.2"), nil, srv.Addr())
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = conn.Close() }()
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		const version = nodev1.NodeService_Version_FullMethodName
		for _, method := range []string{version, "/no.such/Method", "/" + version} {
			stream, err := conn.NewStream(ctx, &grpc.StreamDesc{ClientStreams: true}, method)
			if err != nil {
				t.Fatal(err)
			}
			if err := stream.RecvMsg(&nodev1.VersionResponse{}); status.Code(err) != codes.Unauthenticated {
				t.Errorf("%s without a token: got %v, want code Unauthenticated", method, err)
			}
		}
		if want := []string{version, UnknownMethod, UnknownMethod}; !slices.Equal(calls.refused, want) {
			t.Errorf("the observer counted refused calls of %q, want %q", calls.refused, want)
		}
	})
}

// Health checks need no token. When too many are open, the server cancels the oldest one. So
// strangers cannot fill its memory with unfinished messages.
func TestUnfinishedHealthChecks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := network.NewMemory()
		srv := NewServer(ServerConfig{
			Role: "peer", Network: m.Host("10.0.0.1"), Security: load(t, SecurityConfig{Token: labToken, Insecure: true}), Log: zerolog.Nop(),
		})
		if err := srv.Start(t.Context(), "10.0.0.1:7000"); err != nil {
			t.Fatal(err)
		}
		defer func() { _ = srv.Close() }()
		conn, err := Dial(m.Host("10.0.0.2"), nil, srv.Addr())
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = conn.Close() }()
		var over atomic.Int64
		for range 3 * maxHealthCalls {
			stream, err := conn.NewStream(t.Context(), &grpc.StreamDesc{ClientStreams: true}, grpc_health_v1.Health_Check_FullMethodName)
			if err != nil {
				t.Fatal(err)
			}
			go func() {
				if status.Code(stream.RecvMsg(&grpc_health_v1.HealthCheckResponse{})) == codes.Canceled {
					over.Add(1)
				}
			}()
			synctest.Wait()
		}
		if n := over.Load(); n != 2*maxHealthCalls {
			t.Errorf("%d of %d unfinished checks were cancelled, want all but the latest maxHealthCalls", n, 3*maxHealthCalls)
		}
		if _, err := grpc_health_v1.NewHealthClient(conn).Check(t.Context(), &grpc_health_v1.HealthCheckRequest{}); err != nil {
			t.Errorf("a complete health check failed: %v", err)
		}
	})
}

// ended is an Observer that keeps the methods of refused calls.
type ended struct {
	noObserver
	refused []string
}

func (e *ended) CallEnded(method string, code codes.Code, _ time.Duration) {
	if code == codes.Unauthenticated {
		e.refused = append(e.refused, method)
	}
}
