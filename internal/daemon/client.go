package daemon

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"math"
	"net"
	"net/http"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/mem"
	"google.golang.org/grpc/status"

	"peerlab.example/peerlab/internal/network"
)

// connectTimeout limits one attempt to connect. TCP, TLS 1.3 and the first frames of HTTP/2 take a
// round trip each, and the gossip profile wan accepts round trips of up to 3 s.
const connectTimeout = 10 * time.Second

// maxRedialDelay is the longest wait between two attempts to connect, plus up to a fifth of jitter.
// It is shorter than the 2 s after which a peer's call to the bootstrap service fails. So calls
// succeed as soon as the service is back.
const maxRedialDelay = time.Second

// After keepaliveTime without traffic, gRPC tests a connection that has open calls. It closes the
// connection if no answer comes within keepaliveTimeout. gRPC does not allow a keepaliveTime below
// 10 s. Members have many connections to each other, and gossip already detects dead members, so
// they use the longer keepaliveMembers. While data is being sent, the kernel notices a dead
// connection sooner.
const (
	keepaliveTime    = 10 * time.Second
	keepaliveMembers = time.Minute
	keepaliveTimeout = 5 * time.Second
	never            = time.Duration(math.MaxInt64)
)

// readBuffer is the size in bytes of a connection's read buffer. gRPC's 32 KiB are too much where
// every peer is connected to every other. Larger reads bypass the buffer.
const readBuffer = 4 << 10

// flowWindow is how many unread bytes a stream or connection may have in flight. With a fixed
// window, gRPC does not measure the connection with a ping after almost every message. Such a ping
// costs more than a small message itself.
const flowWindow = 1 << 20

// Buffers returns a pool of buffers for gRPC. Programs that belong to peerlab use it in the whole
// process.
//
// The sizes include all powers of two from 16 KiB to 1 MiB, so a large message takes at most twice its
// size. By default, gRPC has no size between 32 KiB and 1 MiB, so each message of 60 KB that waits for a
// slow reader would take 1 MiB.
func Buffers() mem.BufferPool {
	pool, err := mem.NewBinaryTieredBufferPool(8, 12, 14, 15, 16, 17, 18, 19, 20)
	if err != nil {
		panic(err) // the sizes are constants
	}
	return pool
}

// Dial returns a connection to the gRPC server at addr. It does not connect before the first call.
// The backoff between attempts is short, from 50 ms to 1 s, because users of a small lab wait for
// the connection. While a call is open, a dead connection is noticed within about 15 s. The caller
// must close the returned connection.
func Dial(n network.Network, s *Security, addr string) (*grpc.ClientConn, error) {
	return dialWithKeepalive(n, s, addr, keepaliveTime)
}

// DialMember is Dial for a connection to another member. A dead connection is noticed within about
// 65 s. That is enough, because membership notices a dead member sooner.
func DialMember(n network.Network, s *Security, addr string) (*grpc.ClientConn, error) {
	return dialWithKeepalive(n, s, addr, keepaliveMembers)
}

// DialCoordinator is Dial without keepalive pings, for the connection from a peer to the
// coordinator of a test. The peer may be frozen or asleep between a ping and its answer. When it
// wakes up, gRPC would find the ping timed out, and close a healthy connection. So only the
// operating system notices a dead coordinator.
func DialCoordinator(n network.Network, s *Security, addr string) (*grpc.ClientConn, error) {
	return dialWithKeepalive(n, s, addr, never)
}

// dialWithKeepalive is Dial for a connection that gRPC pings after it has been idle for that long.
func dialWithKeepalive(n network.Network, s *Security, addr string, idle time.Duration) (*grpc.ClientConn, error) {
	opts := DialOptions(n, s, idle)
	if s.outgoingToken() != "" {
		opts = append(opts, grpc.WithPerRPCCredentials(bearer{s}))
	}
	if err := network.CheckAddr(addr); err != nil {
		return nil, err
	}
	if err := s.checkToken(addr); err != nil {
		return nil, err
	}
	conn, err := grpc.NewClient("passthrough:///"+addr, opts...)
	if err != nil {
		return nil, fmt.Errorf("dial %s: %w", addr, err)
	}
	return conn, nil
}

// DialOptions returns the options of a connection through the network, with TLS but without a
// token. They also fit servers of other programs. gRPC sends a keepalive ping on a connection that
// has open calls, and has had no traffic for idle.
func DialOptions(n network.Network, s *Security, idle time.Duration) []grpc.DialOption {
	return []grpc.DialOption{
		grpc.WithTransportCredentials(s.clientCredentials()),
		grpc.WithContextDialer(s.dialer(n)),
		grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: idle, Timeout: keepaliveTimeout}),
		grpc.WithConnectParams(grpc.ConnectParams{
			Backoff:           backoff.Config{BaseDelay: 50 * time.Millisecond, Multiplier: 1.6, Jitter: 0.2, MaxDelay: maxRedialDelay},
			MinConnectTimeout: connectTimeout,
		}),
		grpc.WithReadBufferSize(readBuffer),
		grpc.WithStaticStreamWindowSize(flowWindow),
		grpc.WithStaticConnWindowSize(flowWindow),
		grpc.WithNoProxy(), // only HTTPClient uses a proxy
	}
}

// ErrMayRequireTLS is the cause if a server ends a connection before it says anything.
var ErrMayRequireTLS = errors.New("the server closed the connection; it may require TLS")

// Reason returns the message of Cause.
func Reason(err error) string { return Cause(err).Error() }

// Cause returns an error with the message of a gRPC error, and does not wrap it. It removes the words that
// gRPC puts around the error of a failed connection, and explains the most common mistakes.
func Cause(err error) error {
	var s interface{ GRPCStatus() *status.Status }
	if !errors.As(err, &s) {
		return errors.New(err.Error())
	}
	message := s.GRPCStatus().Message()
	if _, quoted, ok := strings.Cut(message, "connection error: desc = "); ok {
		if text, err := strconv.Unquote(quoted); err == nil {
			message = strings.TrimPrefix(strings.TrimPrefix(text, "transport: "), "Error while dialing: ")
		}
	}
	switch {
	case strings.Contains(message, "looked like an HTTP/1.1 header"):
		return errors.New("this port speaks HTTP, not gRPC")
	case strings.Contains(message, "error reading server preface") && !strings.Contains(message, "tls: "): // EOF or a reset
		return ErrMayRequireTLS
	}
	return errors.New(message)
}

// hangUp matches the errors of a connection that the other end has closed, on Unix and on Windows.
var hangUp = regexp.MustCompile(`EOF|broken pipe|connection reset|forcibly closed|connection was aborted`)

// HungUp reports whether a call failed because the server closed the connection without a reason.
func HungUp(err error) bool {
	return status.Code(err) == codes.Unavailable && hangUp.MatchString(err.Error())
}

// HTTPClient returns a client for one base URL, http or https, that dials through the network. It
// sends the token, and does not follow redirects, because other servers must not get the token. It
// trusts the CA of the lab and the CAs of the system. Like other programs that take URLs, it uses
// the proxy in HTTPS_PROXY or HTTP_PROXY, except for the hosts in NO_PROXY. No other connection of
// peerlab uses a proxy. At the end, the caller must call CloseIdleConnections.
func HTTPClient(n network.Network, s *Security, base *url.URL) (*http.Client, error) {
	if base.Scheme != "https" {
		if err := s.checkToken(net.JoinHostPort(base.Hostname(), cmp.Or(base.Port(), base.Scheme))); err != nil {
			return nil, fmt.Errorf("%w, or give an https URL", err)
		}
	}
	dial := s.dialer(n)
	// Use HTTP/1.1, because HTTP/2 hides why a server refused the certificate.
	transport := &http.Transport{
		Proxy:               http.ProxyFromEnvironment,
		DialContext:         func(ctx context.Context, _, addr string) (net.Conn, error) { return dial(ctx, addr) },
		MaxIdleConnsPerHost: 8,
		IdleConnTimeout:     time.Minute,
		TLSHandshakeTimeout: 5 * time.Second,
	}
	return &http.Client{
		Transport:     &clientTransport{transport: transport, security: s},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}, nil
}

// publicTLS returns the client configuration for https. A bootstrap service may have a certificate
// from the lab's own CA or, like a Cloud Function, from a public one.
func (certs *certificates) publicTLS() *tls.Config {
	c := certs.client.Clone()
	if c == nil {
		c = &tls.Config{}
	}
	c.MinVersion = tls.VersionTLS12 // hosting platforms may lack 1.3
	if c.RootCAs != nil {
		pool, err := x509.SystemCertPool()
		if err != nil {
			pool = x509.NewCertPool() // this machine has no certificates
		}
		pool.AppendCertsFromPEM(certs.ca)
		c.RootCAs = pool
	}
	return c
}

// clientTransport sends the current token with each request, and uses the current certificates.
type clientTransport struct {
	security *Security

	mu        sync.Mutex
	transport *http.Transport // guarded by mu
	uses      *certificates   // guarded by mu; the certificates that transport was made with
}

// current returns the transport. It makes a new one if the certificates have changed.
func (t *clientTransport) current() *http.Transport {
	t.mu.Lock()
	defer t.mu.Unlock()
	if certs := t.security.certificates(); certs != t.uses {
		t.transport.CloseIdleConnections()
		t.transport, t.uses = t.transport.Clone(), certs
		t.transport.TLSClientConfig = certs.publicTLS()
	}
	return t.transport
}

// CloseIdleConnections is called by http.Client.
func (t *clientTransport) CloseIdleConnections() { t.current().CloseIdleConnections() }

func (t *clientTransport) RoundTrip(req *http.Request) (*http.Response, error) {
	if token := t.security.outgoingToken(); token != "" {
		req = req.Clone(req.Context())
		req.Header.Set("Authorization", "Bearer "+token)
	}
	return t.current().RoundTrip(req)
}

// dialer connects through the network, for gRPC and HTTP.
func (s *Security) dialer(n network.Network) func(ctx context.Context, addr string) (net.Conn, error) {
	return func(ctx context.Context, addr string) (net.Conn, error) {
		conn, err := n.Dial(ctx, network.RPC, addr)
		if err != nil {
			return nil, err
		}
		if s.certificates().client == nil {
			// No TLS. Hide the type of conn, or gRPC would lower its TCP_USER_TIMEOUT to 5 s.
			return struct{ net.Conn }{conn}, nil
		}
		return alertReadingConn{conn}, nil
	}
}

// alertReadingConn is a connection below TLS that lets the client read why the server hung up. With
// TLS 1.3, the client finishes its handshake before the server checks the certificate. Its first
// write may then fail, while the alert "certificate required" still waits to be read. So writes to
// a closed connection do not fail, and the next read returns the alert.
type alertReadingConn struct{ net.Conn }

// Write implements net.Conn.
func (c alertReadingConn) Write(b []byte) (int, error) {
	n, err := c.Conn.Write(b)
	if network.HungUp(err) {
		return len(b), nil
	}
	return n, err
}
