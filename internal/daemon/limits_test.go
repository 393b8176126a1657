package daemon

import (
	"context"
	"fmt"
	"net"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"
	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"
	"google.golang.org/grpc/test/bufconn"

	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/network"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
	nodev1 "peerlab.example/peerlab/proto/peerlab/node/v1"
)

// from returns the context of a call from an address.
func from(t *testing.T, addr string) context.Context {
	t.Helper()
	a, err := net.ResolveTCPAddr("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	return peer.NewContext(t.Context(), &peer.Peer{Addr: a})
}

// exceeded returns the limit that an error names, and when to retry.
func exceeded(err error) (limit string, retry time.Duration) {
	for _, d := range status.Convert(err).Details() {
		switch d := d.(type) {
		case *errdetails.QuotaFailure:
			limit = d.GetViolations()[0].GetSubject()
		case *errdetails.RetryInfo:
			retry = d.GetRetryDelay().AsDuration()
		}
	}
	return limit, retry
}

// The server reads headers before it checks anything, so they must be small.
func TestHeaderLimit(t *testing.T) {
	t.Parallel()
	srv, _ := startServer(t, nil)
	conn, err := Dial(network.System(), nil, srv.Addr())
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = conn.Close() }()
	for size, ok := range map[int]bool{maxHeader / 2: true, maxHeader: false} {
		ctx := metadata.AppendToOutgoingContext(t.Context(), "x", strings.Repeat("x", size))
		if _, err := nodev1.NewNodeServiceClient(conn).Version(ctx, &nodev1.VersionRequest{}); (err == nil) != ok {
			t.Errorf("a header of %d bytes: got %v, want an error only for the larger header", size, err)
		}
	}
}

func TestRateLimits(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		hits := map[string]int{}
		l := newLimiter(Limits{MaxRate: 10, MaxTotalRate: 25}, func(limit string) { hits[limit]++ })
		accepted := func(addr string, calls int) (n int, last error) {
			for range calls {
				if err := l.call(network.Source(addr)); err != nil {
					last = err
				} else {
					n++
				}
			}
			return n, last
		}
		n, err := accepted("192.0.2.1:1000", 100)
		limit, retry := exceeded(err)
		if n != 10 || status.Code(err) != codes.ResourceExhausted || limit != "max-rate" || retry <= 0 || retry > 100*time.Millisecond {
			t.Errorf("one client: %d of 100 calls were accepted, want 10; got error %v (%s, retry after %v)", n, err, limit, retry)
		}
		if !strings.Contains(err.Error(), "--max-rate") || !strings.Contains(err.Error(), "192.0.2.1 ") {
			t.Errorf("%v must name the setting and the client", err)
		}
		// The port does not matter. Each address has its own rate.
		if n, _ := accepted("192.0.2.1:2000", 1); n != 0 {
			t.Error("the client got another rate for another port")
		}
		if n, _ := accepted("192.0.2.2:1", 10); n != 10 {
			t.Errorf("the second client: %d of 10 calls were accepted, want all", n)
		}
		n, err = accepted("192.0.2.3:1", 10)
		if limit, retry := exceeded(err); n != 5 || limit != "max-total-rate" || retry <= 0 {
			t.Errorf("the total rate: %d of 10 calls were accepted, want 5; got error %v (%s, retry after %v)", n, err, limit, retry)
		}
		time.Sleep(time.Second) //nolint:forbidigo // virtual time
		if n, _ := accepted("192.0.2.1:1", 100); n != 10 {
			t.Errorf("a second later: %d of 100 calls were accepted, want 10", n)
		}
		if hits["max-rate"] != 90+1+90 || hits["max-total-rate"] != 5 {
			t.Errorf("got hits %v, want 181 of max-rate and 5 of max-total-rate", hits)
		}
	})
}

// An HTTP request that becomes a call through Local counts once against the rate.
func TestAdmitAndLocal(t *testing.T) {
	t.Parallel()
	srv, _ := limited(t, Limits{MaxRate: 3})
	local, err := srv.Local()
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = local.Close() }()
	refused := 0
	for range 1000 { // far more than the rate allows in the time that the loop takes
		if err := srv.Admit("192.0.2.1:1000"); status.Code(err) == codes.ResourceExhausted {
			refused++
		}
		if _, err := nodev1.NewNodeServiceClient(local).Version(t.Context(), &nodev1.VersionRequest{}); err != nil {
			t.Fatalf("a call through Local: %v", err)
		}
	}
	if refused == 0 {
		t.Error("no request was refused")
	}
}

func TestClientsLimit(t *testing.T) {
	t.Parallel()
	l := newLimiter(Limits{MaxRate: 1}, func(string) {})
	for i := range 3 * maxClients {
		if err := l.call(fmt.Sprint("client ", i)); err != nil {
			t.Fatal(err)
		}
	}
	if n := len(l.clients); n > maxClients {
		t.Errorf("%d clients are kept, want at most %d", n, maxClients)
	}
}

// limited starts a server with limits.
func limited(t *testing.T, l Limits) (*Server, *hits) {
	t.Helper()
	h := &hits{n: map[string]int{}}
	srv := NewServer(ServerConfig{
		Role: "bootstrap", Network: network.System(), Log: zerolog.Nop(), Limits: l, Observer: h, Events: event.New("n", 16),
	})
	if err := srv.Start(t.Context(), "127.0.0.1:0"); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = srv.Close() })
	return srv, h
}

// hits is an Observer that counts exceeded limits.
type hits struct {
	noObserver
	mu sync.Mutex
	n  map[string]int // guarded by mu
}

func (h *hits) LimitHit(limit string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.n[limit]++
}

func (h *hits) of(limit string) int {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.n[limit]
}

// dial connects to a server until the test ends.
func dial(t *testing.T, srv *Server, s *Security) *grpc.ClientConn {
	t.Helper()
	conn, err := Dial(network.System(), s, srv.Addr())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	return conn
}

func TestRequestSizeLimit(t *testing.T) {
	t.Parallel()
	srv, h := limited(t, Limits{MaxRequestBytes: 100})
	conn := dial(t, srv, nil)
	request := func(n int) *eventv1.WatchEventsRequest {
		return &eventv1.WatchEventsRequest{Kinds: []string{strings.Repeat("k", n)}}
	}
	// Version expects another type of request. The server ignores the unknown field, but counts its
	// bytes.
	var answer nodev1.VersionResponse
	const version = nodev1.NodeService_Version_FullMethodName
	if err := conn.Invoke(t.Context(), version, request(90), &answer); err != nil {
		t.Errorf("a request of 90 bytes: %v", err)
	}
	err := conn.Invoke(t.Context(), version, request(200), &answer)
	if limit, _ := exceeded(err); status.Code(err) != codes.ResourceExhausted || limit != "max-request-bytes" || !strings.Contains(err.Error(), "has more than 100 bytes: the limit is set by --max-request-bytes") {
		t.Errorf("a request of 200 bytes: got %v, want an error that names --max-request-bytes", err)
	}
	stream, err := eventv1.NewEventServiceClient(conn).WatchEvents(t.Context(), request(200))
	if err != nil {
		t.Fatal(err)
	}
	_, err = stream.Recv()
	if limit, _ := exceeded(err); status.Code(err) != codes.ResourceExhausted || limit != "max-request-bytes" {
		t.Errorf("a stream with a request of 200 bytes: got %v, want an error that names max-request-bytes", err)
	}
	// gRPC itself refuses a much longer message with its own error. It counts as a hit too.
	err = conn.Invoke(t.Context(), version, request(2<<20), &answer)
	counted := soon(func() bool { return h.of("max-request-bytes") == 3 }) // the server counts the hit after the call
	if status.Code(err) != codes.ResourceExhausted || !counted {
		t.Errorf("a request of 2 MiB: got %v and %d hits, want ResourceExhausted and 3 hits", err, h.of("max-request-bytes"))
	}
}

// soon waits for a condition. It returns false if the condition is not true within a minute.
func soon(is func() bool) bool {
	tick := time.NewTicker(5 * time.Millisecond)
	defer tick.Stop()
	for late := time.Now().Add(time.Minute); !is(); <-tick.C {
		if time.Now().After(late) {
			return false
		}
	}
	return true
}

func TestWatchLimit(t *testing.T) {
	t.Parallel()
	srv, h := limited(t, Limits{MaxWatches: 2})
	watch := func(client eventv1.EventServiceClient) (cancel func(), err error) {
		ctx, cancel := context.WithCancel(t.Context())
		stream, err := client.WatchEvents(ctx, &eventv1.WatchEventsRequest{})
		if err != nil {
			t.Fatal(err)
		}
		srv.cfg.Events.Emit(&eventv1.Event{What: &eventv1.Event_Fault{Fault: &eventv1.Fault{}}})
		_, err = stream.Recv()
		return cancel, err
	}
	alice, bob := eventv1.NewEventServiceClient(dial(t, srv, nil)), eventv1.NewEventServiceClient(dial(t, srv, nil))
	first, err := watch(alice)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := watch(alice); status.Code(err) != codes.ResourceExhausted || !strings.Contains(err.Error(), "the last 1 are reserved for other clients") {
		t.Errorf("a second watch of the same client: got %v, want ResourceExhausted", err)
	}
	second, err := watch(bob) // from the same address
	if err != nil {
		t.Fatal(err)
	}
	defer second()
	_, err = watch(eventv1.NewEventServiceClient(dial(t, srv, nil)))
	if limit, _ := exceeded(err); limit != "max-watches" || !strings.Contains(err.Error(), "--max-watches") || h.of("max-watches") != 2 {
		t.Errorf("a watch beyond the limit: got %v, want an error that names --max-watches, and 2 hits", err)
	}
	first()
	soon(func() bool { // wait until the server has noticed that the first watch ended
		srv.limits.mu.Lock()
		defer srv.limits.mu.Unlock()
		return srv.limits.open < 2
	})
	third, err := watch(alice)
	if err != nil {
		t.Errorf("a watch after the first ended: %v", err)
	}
	third()
}

func TestWatchShares(t *testing.T) {
	t.Parallel()
	l := newLimiter(Limits{MaxWatches: 1000}, func(string) {})
	take := func(client string) (n int) {
		for {
			if _, err := l.watch(client); err != nil {
				return n
			}
			n++
		}
	}
	if n := take("greedy"); n != 500 {
		t.Errorf("the first client got %d of 1000 watches, want 500", n)
	}
	if n := take("second"); n != 250 {
		t.Errorf("the second client got %d of the other 500 watches, want 250", n)
	}
	for i := range 250 {
		if _, err := l.watch(fmt.Sprint("peer ", i)); err != nil {
			t.Fatalf("peer %d: %v", i, err)
		}
	}
}

func TestWatcherOf(t *testing.T) {
	t.Parallel()
	local := peer.NewContext(t.Context(), &peer.Peer{Addr: bufconn.Listen(1).Addr()})
	// The gateway appends the real address to the header of the client.
	ctx := metadata.NewIncomingContext(local, metadata.Pairs("x-forwarded-for", "198.51.100.7, 192.0.2.1"))
	if got := watchClientKey(ctx); got != "192.0.2.1" {
		t.Errorf("a client behind the gateway is %q, want its address 192.0.2.1", got)
	}
	if got := watchClientKey(from(t, "127.0.0.1:7000")); got != "127.0.0.1:7000" {
		t.Errorf("a client on this machine is %q, want its address and port", got)
	}
}

func TestLimitsExemptHealth(t *testing.T) {
	t.Parallel()
	srv, _ := limited(t, Limits{MaxRate: 1, MaxTotalRate: 1, MaxWatches: 1})
	srv.SetServing(true)
	health := grpc_health_v1.NewHealthClient(dial(t, srv, nil))
	for range 50 {
		if _, err := health.Check(t.Context(), &grpc_health_v1.HealthCheckRequest{}); err != nil {
			t.Fatal(err)
		}
	}
	for range 3 {
		s, err := health.Watch(t.Context(), &grpc_health_v1.HealthCheckRequest{})
		if err != nil {
			t.Fatal(err)
		}
		if _, err := s.Recv(); err != nil {
			t.Fatal(err)
		}
	}
}
