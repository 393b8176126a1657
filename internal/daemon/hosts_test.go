package daemon

import (
	"context"
	"net/http"
	"testing"

	"github.com/rs/zerolog"

	"peerlab.example/peerlab/internal/network"
)

// A web site that points its own name to this machine gets no answers.
func TestLoopbackHostsOnly(t *testing.T) {
	t.Parallel()
	answered := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusNoContent) })
	for _, listen := range []string{"127.0.0.1:0", "0.0.0.0:0"} {
		s, err := StartHTTP(t.Context(), network.System(), load(t, SecurityConfig{Insecure: true}), "--http", listen, answered, zerolog.Nop())
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = s.Close(context.Background()) })
		for host, ok := range map[string]bool{
			"":                          true,
			"localhost":                 true,
			"LocalHost:80":              true,
			"127.1.2.3":                 true,
			"[::1]:7":                   true,
			"192.0.2.1":                 false,
			"evil.example":              false,
			"127.0.0.1.evil.example:80": false,
			"localhost.evil.example":    false,
		} {
			req, err := http.NewRequestWithContext(t.Context(), http.MethodPost, s.URL(), nil)
			if err != nil {
				t.Fatal(err)
			}
			req.Host = host
			resp, err := http.DefaultClient.Do(req)
			if err != nil {
				t.Fatal(err)
			}
			_ = resp.Body.Close()
			want := http.StatusForbidden
			if ok || listen == "0.0.0.0:0" { // other machines may use any name for this one
				want = http.StatusNoContent
			}
			if resp.StatusCode != want {
				t.Errorf("listening on %s, request for host %q: got status %d, want %d", listen, host, resp.StatusCode, want)
			}
		}
	}
	http.DefaultClient.CloseIdleConnections()
}
