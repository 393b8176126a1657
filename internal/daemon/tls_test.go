package daemon

import (
	"errors"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rs/zerolog"
	"google.golang.org/grpc"

	"peerlab.example/peerlab/internal/network"
	nodev1 "peerlab.example/peerlab/proto/peerlab/node/v1"
)

// TestReloadCertificates moves a server and a client to another CA. The server, and the clients of
// gRPC and HTTP, are all made before the change.
func TestReloadCertificates(t *testing.T) {
	t.Parallel()
	dir, next := makeCerts(t, "server", "client"), makeCerts(t, "server", "client")
	server, client, stale := certOf(t, dir, "server", dir), certOf(t, dir, "client", dir), certOf(t, dir, "client", dir)
	srv, _ := startServer(t, server)
	web, err := StartHTTP(t.Context(), network.System(), server, "--http", "127.0.0.1:0", Alive(), zerolog.Nop())
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = web.Close(t.Context()) }()
	base := &url.URL{Scheme: "https", Host: web.listener.Addr().String()}
	browser, err := HTTPClient(network.System(), client, base)
	if err != nil {
		t.Fatal(err)
	}
	defer browser.CloseIdleConnections()
	works := func(conn *grpc.ClientConn) error {
		_, err := nodev1.NewNodeServiceClient(conn).Version(t.Context(), &nodev1.VersionRequest{})
		req, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, base.String(), nil)
		req.Close = true
		resp, httpErr := browser.Do(req)
		if httpErr == nil {
			httpErr = resp.Body.Close()
		}
		return errors.Join(err, httpErr)
	}
	open, later := dial(t, srv, client), dial(t, srv, client) // each connects at its first call
	if err := works(open); err != nil {
		t.Fatal(err)
	}

	if err := errors.Join(os.RemoveAll(dir), os.Rename(next, dir), server.Reload(zerolog.Nop()), client.Reload(zerolog.Nop())); err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(works(open), works(later)); err != nil {
		t.Errorf("after the change: %v", err)
	}
	if _, err := version(t, srv.Addr(), stale); err == nil {
		t.Error("a client of the old CA still connects")
	}

	if err := os.Remove(filepath.Join(dir, "server.key")); err != nil {
		t.Fatal(err)
	}
	if err := server.Reload(zerolog.Nop()); err == nil || !strings.Contains(err.Error(), "server.key") {
		t.Errorf("without the key: got %v, want an error that names it", err)
	}
	if err := works(dial(t, srv, certOf(t, dir, "client", dir))); err != nil {
		t.Errorf("after a failed reload: %v", err)
	}
}
