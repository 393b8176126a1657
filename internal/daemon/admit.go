package daemon

import (
	"container/list"
	"context"
	"fmt"
	"net"
	"strings"
	"sync"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/tap"
	"google.golang.org/grpc/test/bufconn"

	"peerlab.example/peerlab/internal/network"
)

// The server checks calls in three steps: first the rate, then the token, then the size of the
// message. Checking the rate first also slows down guessing of tokens. The server checks rate and
// token before it reads any message, so that strangers cannot fill its memory. Health checks are
// always answered.
//
// An HTTP gateway in the same process calls the server through an in-memory connection, which
// Server.Local returns. Such "local" calls skip the check of the rate, because the gateway has
// already made it for the HTTP request, with the exported method Server.Admit.

func isHealth(method string) bool {
	return strings.HasPrefix(method, "/"+grpc_health_v1.Health_ServiceDesc.ServiceName+"/")
}

// admit is gRPC's tap handler. It checks the rate and the token of a call as soon as its headers
// arrive. It must not block, because the whole connection waits for it.
func (s *Server) admit(ctx context.Context, call *tap.Info) (context.Context, error) {
	if isHealth(call.FullMethodName) {
		return s.healthCalls.add(ctx), nil
	}
	var err error
	if p, _ := peer.FromContext(ctx); !isLocal(p.Addr) {
		err = s.Admit(p.Addr.String()) // not x-forwarded-for, because clients can forge it
	}
	if err == nil {
		err = s.authorize(strings.Join(call.Header.Get("authorization"), ", "), call.FullMethodName)
	}
	if err == nil && s.cfg.CheckHeader != nil {
		err = s.cfg.CheckHeader(call.Header)
	}
	if err != nil {
		s.reportRejected(call.FullMethodName, err)
	}
	return ctx, err
}

// maxHealthCalls is how many health checks may be open at once. Strangers can make them, and each
// can hold an unfinished message of up to flowWindow bytes. Honest programs keep few checks open.
const maxHealthCalls = 100

// openCalls are calls that are open, the oldest first. It is safe for concurrent use.
type openCalls struct {
	mu      sync.Mutex
	cancels list.List // guarded by mu; of context.CancelFunc
}

// add returns the context for a new call. If there are too many calls, it cancels the oldest one.
func (o *openCalls) add(ctx context.Context) context.Context {
	ctx, cancel := context.WithCancel(ctx)
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.cancels.Len() >= maxHealthCalls {
		cancelOldest := o.cancels.Remove(o.cancels.Front()).(context.CancelFunc)
		cancelOldest()
	}
	e := o.cancels.PushBack(cancel)
	context.AfterFunc(ctx, func() {
		o.mu.Lock()
		defer o.mu.Unlock()
		o.cancels.Remove(e)
	})
	return ctx
}

// watchClientKey returns the key that identifies a client for max-watches, the limit on open
// streams. Usually that is the client's IP address. Peers on this machine all share one address, so
// each of their connections counts as a client. For calls through Local, the key is the address
// that the gateway has appended to x-forwarded-for.
func watchClientKey(ctx context.Context) string {
	p, _ := peer.FromContext(ctx) // gRPC always adds it
	addr := p.Addr.String()
	switch {
	case isLocal(p.Addr):
		forwarded := strings.Join(metadata.ValueFromIncomingContext(ctx, "x-forwarded-for"), ",")
		lastAddr := forwarded[strings.LastIndex(forwarded, ",")+1:]
		return network.Source(strings.TrimSpace(lastAddr))
	case isLoopback(addr):
		return addr
	}
	return network.Source(addr)
}

// Admit counts a request of another protocol, such as HTTP, against the rates of calls. Servers of
// such protocols call it first for each request, except for health checks. remote is the host:port
// of the client. The error is the same as for calls.
func (s *Server) Admit(remote string) error { return s.limits.call(network.Source(remote)) }

// Authorize checks the Authorization header of an HTTP request that will become a call. Gateways
// call it before they read the body, so that strangers cannot fill the memory. The error is the
// same as for calls.
func (s *Server) Authorize(header string) error { return s.authorize(header, "") }

// localBuffer is the buffer of the local connection, in bytes per direction.
const localBuffer = 256 << 10

// Local returns a connection to the server inside this process, for gateways from other protocols.
// Its calls need tokens like all others, but no TLS, and do not count against rates: gateways call
// Admit instead. The caller closes it before the server.
func (s *Server) Local() (*grpc.ClientConn, error) {
	l := bufconn.Listen(localBuffer)
	conn, err := grpc.NewClient("passthrough:///local",
		grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) { return l.DialContext(ctx) }),
		grpc.WithNoProxy(),
	)
	if err != nil {
		return nil, fmt.Errorf("local connection: %w", err)
	}
	s.serve(l)
	return conn, nil
}

// isLocal reports whether a connection was made by Local.
func isLocal(addr net.Addr) bool { return addr.Network() == "bufconn" }

// localExemptCreds wraps the server's TLS credentials, so that connections made by Local skip TLS.
type localExemptCreds struct {
	credentials.TransportCredentials
}

func (c localExemptCreds) ServerHandshake(conn net.Conn) (net.Conn, credentials.AuthInfo, error) {
	if isLocal(conn.RemoteAddr()) {
		return insecure.NewCredentials().ServerHandshake(conn)
	}
	return c.TransportCredentials.ServerHandshake(conn)
}
