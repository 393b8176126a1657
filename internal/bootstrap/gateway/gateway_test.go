package gateway_test

import (
	"net/http/httptest"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"go.uber.org/goleak"

	"peerlab.example/peerlab/internal/bootstrap"
	"peerlab.example/peerlab/internal/bootstrap/gateway"
	"peerlab.example/peerlab/internal/bootstrap/store/memory"
	"peerlab.example/peerlab/internal/daemon"
	"peerlab.example/peerlab/internal/network"
	bootstrapv1 "peerlab.example/peerlab/proto/peerlab/bootstrap/v1"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// serve returns a gRPC server, not started yet, for a service with a store in memory.
func serve(t testing.TB) *daemon.Server { return serveWith(t, nil) }

// serveWith is like serve, but clients need a token unless security is nil.
func serveWith(t testing.TB, security *daemon.Security) *daemon.Server {
	t.Helper()
	store := memory.New(0)
	service := bootstrap.NewService(store, bootstrap.Options{Log: zerolog.Nop()})
	server := daemon.NewServer(daemon.ServerConfig{Role: "bootstrap", Name: "bootstrap", Network: network.System(), Log: zerolog.Nop(), Security: security})
	bootstrapv1.RegisterBootstrapServiceServer(server, service)
	t.Cleanup(func() {
		if err := service.Close(); err != nil {
			t.Error(err)
		}
		if err := server.Close(); err != nil {
			t.Error(err)
		}
		if err := store.Close(); err != nil {
			t.Error(err)
		}
	})
	return server
}

// serveHTTP starts a service with HTTP/JSON and returns its URL.
func serveHTTP(t testing.TB, o gateway.Options) string {
	t.Helper()
	return gatewayOf(t, serve(t), o)
}

// gatewayOf starts an HTTP/JSON gateway for a service, and returns its URL.
func gatewayOf(t testing.TB, s *daemon.Server, o gateway.Options) string {
	t.Helper()
	local, err := s.Local()
	if err != nil {
		t.Fatal(err)
	}
	h, err := gateway.NewHandler(local, o)
	if err != nil {
		t.Fatal(err)
	}
	server := httptest.NewServer(h)
	t.Cleanup(func() {
		server.Close()
		if err := local.Close(); err != nil {
			t.Error(err)
		}
	})
	return server.URL
}

// dial returns a connection that polls often.
func dial(t testing.TB, url string) *gateway.Conn {
	t.Helper()
	base, err := gateway.ParseURL(url)
	if err != nil {
		t.Fatal(err)
	}
	client, err := daemon.HTTPClient(network.System(), nil, base)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.CloseIdleConnections)
	return gateway.NewConn(base, client).PollEvery(10 * time.Millisecond)
}
