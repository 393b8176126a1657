package daemon

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/testkit/testfile"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
	nodev1 "peerlab.example/peerlab/proto/peerlab/node/v1"
)

const (
	labToken      = "the token of this lab"
	operatorToken = "the token of its operators"
)

// TestRoles calls services with several tokens. Some methods need the token of operators.
func TestRoles(t *testing.T) {
	t.Parallel()
	type outcome struct {
		plain, operator codes.Code
		says            string // a part of the error of the operator method
	}
	denied := codes.PermissionDenied
	for _, service := range []struct {
		name string
		SecurityConfig
		want map[string]outcome // by the token of the caller
	}{
		{name: "no token", want: map[string]outcome{"": {}, labToken: {}, "anything, 16 bytes": {}}},
		{
			name: "lab token only", SecurityConfig: SecurityConfig{Token: labToken}, want: map[string]outcome{
				"":                   {codes.Unauthenticated, codes.Unauthenticated, "--token-file"},
				"anything, 16 bytes": {codes.Unauthenticated, codes.Unauthenticated, "not the token of this lab"},
				labToken:             {codes.OK, denied, "without --operator-token-file"},
			},
		},
		{
			name: "lab and operator tokens", SecurityConfig: SecurityConfig{Token: labToken, OperatorToken: operatorToken}, want: map[string]outcome{
				"":            {codes.Unauthenticated, codes.Unauthenticated, "--token-file"},
				labToken:      {codes.OK, denied, "send the token of operators"},
				operatorToken: {},
			},
		},
		{
			name: "operator token only", SecurityConfig: SecurityConfig{OperatorToken: operatorToken}, want: map[string]outcome{
				"":            {codes.OK, denied, "send the token of operators"},
				labToken:      {codes.OK, denied, "send the token of operators"},
				operatorToken: {},
			},
		},
	} {
		t.Run(service.name, func(t *testing.T) {
			t.Parallel()
			srv := NewServer(ServerConfig{
				Network: network.System(), Log: zerolog.Nop(), Security: load(t, service.SecurityConfig), Events: event.New("n", 1),
				OperatorMethods: []string{eventv1.EventService_WatchEvents_FullMethodName, "/peerlab.node.v1.NodeService/Other"},
			})
			if err := srv.Start(t.Context(), "127.0.0.1:0"); err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { _ = srv.Close() })
			srv.cfg.Events.Emit(&eventv1.Event{What: &eventv1.Event_Fault{Fault: &eventv1.Fault{}}})
			for token, want := range service.want {
				conn := dial(t, srv, load(t, SecurityConfig{Token: token}))
				_, err := nodev1.NewNodeServiceClient(conn).Version(t.Context(), &nodev1.VersionRequest{})
				if status.Code(err) != want.plain {
					t.Errorf("with %q: %v, want %v", token, err, want.plain)
				}
				ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
				stream, err := eventv1.NewEventServiceClient(conn).WatchEvents(ctx, &eventv1.WatchEventsRequest{})
				if err == nil && want.operator != codes.OK {
					_, err = stream.Recv()
				}
				cancel()
				if status.Code(err) != want.operator || want.says != "" && !strings.Contains(err.Error(), want.says) {
					t.Errorf("with %q, operator method: %v, want %v with %q", token, err, want.operator, want.says)
				}
			}
		})
	}
}

func TestOperatorToken(t *testing.T) {
	t.Parallel()
	both := load(t, SecurityConfig{Token: labToken, OperatorTokenFile: testfile.Temp(t, "operator", operatorToken+"\n")})
	only := load(t, SecurityConfig{Token: labToken})
	if both.outgoingToken() != labToken || both.Operator().outgoingToken() != operatorToken || only.Operator().outgoingToken() != labToken {
		t.Errorf("the tokens sent are %q, %q and %q, want the lab token, the operator token and the lab token", both.outgoingToken(), both.Operator().outgoingToken(), only.Operator().outgoingToken())
	}
	if (*Security)(nil).Operator() != nil {
		t.Error("Operator of a nil Security is not nil")
	}
	if !understands(both.Operator(), only) {
		t.Error("an operator gossips with another key")
	}
	// HTTP requests carry the operator token too.
	got := make(chan string, 1)
	s := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, req *http.Request) { got <- req.Header.Get("Authorization") }))
	defer s.Close()
	base, err := url.Parse(s.URL)
	if err != nil {
		t.Fatal(err)
	}
	client, err := HTTPClient(network.System(), both.Operator(), base)
	if err != nil {
		t.Fatal(err)
	}
	defer client.CloseIdleConnections()
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, s.URL, nil)
	if err != nil {
		t.Fatal(err)
	}
	resp, err := client.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	_, _ = io.Copy(io.Discard, resp.Body)
	_ = resp.Body.Close()
	if h := <-got; h != "Bearer "+operatorToken {
		t.Errorf("got Authorization header %q, want the token of operators", h)
	}
}

func TestOperatorTokenErrors(t *testing.T) {
	t.Parallel()
	for want, c := range map[string]SecurityConfig{
		"must differ from":       {Token: labToken, OperatorToken: labToken},
		"operator token: a toke": {OperatorToken: "short"},
		"operator token file":    {OperatorTokenFile: testfile.Temp(t, "operator", "short")},
	} {
		if _, err := LoadSecurity(c); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q in it", err, want)
		}
	}
}

// TestGuard checks that HTTP handlers accept the same tokens as gRPC calls, in the same form.
func TestGuard(t *testing.T) {
	t.Parallel()
	h := load(t, SecurityConfig{Token: labToken, OperatorToken: operatorToken}).Guard(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusNoContent)
	}))
	for header, want := range map[string]int{
		"":                               401,
		"Bearer ":                        401,
		"Bearer anything, 16 bytes":      401,
		labToken:                         401, // the scheme Bearer is missing; gRPC calls need it too
		"Basic " + labToken:              401,
		"Bearer " + labToken:             204,
		"bearer " + operatorToken + "\t": 204,
	} {
		req := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/metrics", nil)
		req.Header.Set("Authorization", header)
		w := httptest.NewRecorder()
		h.ServeHTTP(w, req)
		if w.Code != want || (w.Header().Get("WWW-Authenticate") != "") != (want == 401) {
			t.Errorf("%q: %d, want %d", header, w.Code, want)
		}
	}
}
