package daemon

import (
	"context"
	"net"
	"testing"

	"golang.org/x/sys/unix"
	"google.golang.org/grpc/health/grpc_health_v1"

	"peerlab.example/peerlab/internal/network"
)

// dialled is the system's network. It remembers the latest connection.
type dialled struct {
	network.Network
	last net.Conn
}

func (d *dialled) Dial(ctx context.Context, ch network.Channel, addr string) (conn net.Conn, err error) {
	d.last, err = d.Network.Dial(ctx, ch, addr)
	return d.last, err
}

// TestUserTimeoutOfCalls checks that gRPC does not change when the system gives up a connection.
func TestUserTimeoutOfCalls(t *testing.T) {
	t.Parallel()
	srv, _ := startServer(t, nil)
	n := &dialled{Network: network.System()}
	conn, err := Dial(n, nil, srv.Addr())
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = conn.Close() }()
	if _, err := grpc_health_v1.NewHealthClient(conn).Check(t.Context(), &grpc_health_v1.HealthCheckRequest{}); err != nil {
		t.Fatal(err)
	}
	raw, err := n.last.(*net.TCPConn).SyscallConn()
	if err != nil {
		t.Fatal(err)
	}
	var got int
	if err := raw.Control(func(fd uintptr) { got, err = unix.GetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT) }); err != nil {
		t.Fatal(err)
	}
	if want := 10_000; got != want || err != nil {
		t.Errorf("TCP_USER_TIMEOUT is %d ms, error %v; want %d ms", got, err, want)
	}
}
