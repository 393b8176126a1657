package daemon

import (
	"context"
	"net"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/rs/zerolog"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/network"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

// Streams that nobody reads take little memory, even if events are large.
func TestUnreadStreamMemory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		log := event.New("n", event.Keep)
		for range 100 {
			log.Emit(&eventv1.Event{What: &eventv1.Event_Shown{Shown: &eventv1.Shown{Text: strings.Repeat("x", 60_000)}}})
		}
		m := network.NewMemory()
		srv := NewServer(ServerConfig{Role: "peer", Network: m.Host("10.0.0.1"), Security: load(t, SecurityConfig{Insecure: true}), Log: zerolog.Nop(), Events: log})
		if err := srv.Start(t.Context(), "10.0.0.1:7000"); err != nil {
			t.Fatal(err)
		}
		defer func() { _ = srv.Close() }()
		conn, err := grpc.NewClient("passthrough:///"+srv.Addr(), grpc.WithTransportCredentials(insecure.NewCredentials()),
			grpc.WithStaticStreamWindowSize(65535), // small, because the test measures the client too
			grpc.WithContextDialer(func(ctx context.Context, addr string) (net.Conn, error) {
				return m.Host("10.0.0.2").Dial(ctx, network.RPC, addr)
			}))
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = conn.Close() }()
		const streams = 200
		before := heap()
		for range streams {
			if _, err := eventv1.NewEventServiceClient(conn).WatchEvents(t.Context(), &eventv1.WatchEventsRequest{}); err != nil {
				t.Fatal(err)
			}
		}
		synctest.Wait() // until flow control stops the server
		if each := (heap() - before) / streams; each > 500_000 {
			t.Errorf("each stream takes %d bytes, want at most 500000", each)
		}
	})
}

// heap returns how many bytes are in use.
func heap() int {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return int(m.HeapAlloc)
}
