package main

import (
	"bufio"
	"context"
	"net"
	"net/http"
	"os/exec"
	"strings"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/testkit/need"
	bootstrapv1 "peerlab.example/peerlab/proto/peerlab/bootstrap/v1"
)

// TestIdleConnections opens more silent connections than a service has file descriptors.
func TestIdleConnections(t *testing.T) {
	t.Parallel()
	need.Unix(t, "resource limits")
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	cmd := exec.Command("sh", "-c", "ulimit -n 64 && exec peerlab bootstrap --listen 127.0.0.1:0 --http 127.0.0.1:0 --store file:"+t.TempDir()+"/db")
	stdout, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	})
	line, err := bufio.NewReader(stdout).ReadString('\n')
	found := address.FindStringSubmatch(line)
	if err != nil || found == nil {
		t.Fatalf("the service printed %q (%v), want its addresses", line, err)
	}
	addr := strings.TrimSuffix(found[1], ",")
	client := bootstrapv1.NewBootstrapServiceClient(connect(t, addr))
	if _, err := client.Ping(ctx, &bootstrapv1.PingRequest{}); err != nil {
		t.Fatal(err)
	}
	for range 100 {
		idle, err := new(net.Dialer).DialContext(ctx, "tcp", addr)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = idle.Close() })
	}
	began := time.Now()
	// Connections are accepted in order, so this one comes after all idle ones.
	if _, err := bootstrapv1.NewBootstrapServiceClient(connect(t, addr)).Ping(ctx, &bootstrapv1.PingRequest{}); err != nil {
		t.Fatalf("a new client cannot connect: %v", err)
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url.FindString(line)+"/healthz", nil)
	if err != nil {
		t.Fatal(err)
	}
	resp, err := http.DefaultClient.Do(request)
	if err != nil {
		t.Fatalf("/healthz does not answer: %v", err)
	}
	_ = resp.Body.Close()
	if _, err := client.Ping(ctx, &bootstrapv1.PingRequest{}); err != nil || resp.StatusCode != http.StatusOK {
		t.Errorf("/healthz answers %d, want 200; the first client gets the error %v, want none", resp.StatusCode, err)
	}
	if took := time.Since(began); took > 9*time.Second { // idle connections are closed after 10 s anyway
		t.Errorf("the answers took %s, which is too long", took)
	}
}
