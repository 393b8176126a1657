package workbench

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"runtime"
	"syscall"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"peerlab.example/peerlab/internal/bootstrap/store/storetest"
	"peerlab.example/peerlab/internal/daemon"
	"peerlab.example/peerlab/internal/network"
	bootstrapv1 "peerlab.example/peerlab/proto/peerlab/bootstrap/v1"
)

// TestBootstrap stops, starts, slows and wipes the service. Its address must stay the same.
func TestBootstrap(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	s, err := StartBootstrap(ctx, storetest.FreeAddr(t), daemon.ServerConfig{Network: network.System(), Log: zerolog.Nop()})
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	}()
	addr := s.Addr()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	// size asks for the number of places in the roster, over a new connection.
	size := func(within time.Duration) (uint32, error) {
		conn, err := daemon.Dial(network.System(), nil, addr)
		must(err)
		defer func() { _ = conn.Close() }()
		ctx, cancel := contextWithin(t, within)
		defer cancel()
		r, err := bootstrapv1.NewBootstrapServiceClient(conn).GetConfig(ctx, &bootstrapv1.GetConfigRequest{})
		return r.GetConfig().GetMaxPeers(), err
	}
	want := func(places uint32) {
		t.Helper()
		if got, err := size(30 * time.Second); err != nil || got != places {
			t.Errorf("got %d places and error %v, want %d places", got, err, places)
		}
	}
	want(2)
	conn, err := daemon.Dial(network.System(), nil, addr)
	must(err)
	defer func() { _ = conn.Close() }()
	_, err = bootstrapv1.NewBootstrapServiceClient(conn).UpdateConfig(ctx, &bootstrapv1.UpdateConfigRequest{Config: &bootstrapv1.Config{MaxPeers: 7}})
	must(err)

	must(s.Stop(ctx))
	if _, err := size(30 * time.Second); status.Code(err) != codes.Unavailable {
		t.Errorf("call to the stopped service: got %v, want code Unavailable", err)
	}
	if s.Stop(ctx) == nil || s.Addr() != addr {
		t.Error("the second Stop succeeded, or the address changed")
	}
	must(s.Start(ctx))
	if s.Start(ctx) == nil || s.Addr() != addr {
		t.Error("the second Start succeeded, or the address changed")
	}
	want(7) // the roster's config survives a restart

	must(s.Slow(ctx, time.Hour))
	if _, err := size(50 * time.Millisecond); status.Code(err) != codes.DeadlineExceeded {
		t.Errorf("call to the slow service: got %v, want code DeadlineExceeded", err)
	}
	must(s.Slow(ctx, 0))
	want(7)

	must(s.Wipe(ctx))
	want(2)
	must(s.Stop(ctx))
	must(s.Wipe(ctx))
	must(s.Start(ctx))
	want(2)
}

func TestStoppedBootstrapKeepsItsPort(t *testing.T) {
	t.Parallel()
	if runtime.GOOS != "linux" {
		t.Skip("only Linux can reserve a port")
	}
	ctx := t.Context()
	s, err := StartBootstrap(ctx, "127.0.0.1:0", daemon.ServerConfig{Network: network.System(), Log: zerolog.Nop()})
	if err != nil {
		t.Fatal(err)
	}
	if err := s.Stop(ctx); err != nil {
		t.Fatal(err)
	}
	if _, err := network.System().Dial(ctx, network.RPC, s.Addr()); !network.Refused(err) {
		t.Errorf("connection to the stopped service: got %v, want it refused", err)
	}
	fromItsPort := net.Dialer{LocalAddr: net.TCPAddrFromAddrPort(netip.MustParseAddrPort(s.Addr()))}
	if _, err := fromItsPort.DialContext(ctx, "tcp", s.Addr()); !errors.Is(err, syscall.EADDRINUSE) {
		t.Errorf("another socket at its port: got %v, want EADDRINUSE", err)
	}
	if err := errors.Join(s.Start(ctx), s.Close()); err != nil {
		t.Error(err)
	}
}

func contextWithin(t *testing.T, d time.Duration) (context.Context, context.CancelFunc) {
	t.Helper()
	return context.WithTimeout(t.Context(), d)
}
