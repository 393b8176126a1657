package cli

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/rs/zerolog"

	"peerlab.example/peerlab/internal/daemon"
)

// The server refuses requests without a valid token before it reads their bodies.
func TestUnauthorizedBodies(t *testing.T) {
	t.Parallel()
	const token = "the token of this lab"
	security, err := daemon.LoadSecurity(daemon.SecurityConfig{Token: token})
	if err != nil {
		t.Fatal(err)
	}
	read := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusNoContent) })
	h := withAdmission(daemon.NewServer(daemon.ServerConfig{Security: security, Log: zerolog.Nop()}), true, read)
	for header, want := range map[string]int{"": http.StatusUnauthorized, "Bearer another one": http.StatusUnauthorized, "Bearer " + token: http.StatusNoContent} {
		req, out := httptest.NewRequest(http.MethodPost, "/v1/join", nil), httptest.NewRecorder()
		req.Header.Set("Authorization", header)
		h.ServeHTTP(out, req)
		if out.Code != want {
			t.Errorf("Authorization %q: status %d, want %d", header, out.Code, want)
		}
	}
}
