package daemon

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"log"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"time"
	"unicode"

	"github.com/rs/zerolog"

	"peerlab.example/peerlab/internal/network"
)

// These limits protect HTTP servers from slow and hostile clients.
const (
	httpHeaderTimeout = 5 * time.Second  // for the headers of a request
	httpReadTimeout   = 15 * time.Second // for a whole request
	httpIdleTimeout   = 2 * time.Minute  // of a connection between requests
	maxHeader         = 16 << 10         // bytes
)

// HTTPServer serves a handler beside a daemon's gRPC server.
type HTTPServer struct {
	server   *http.Server
	listener net.Listener
	scheme   string
	done     chan error
}

// StartHTTP listens and serves until Close, with TLS if s has a certificate. flag is the setting of
// addr, for errors. On a loopback address without TLS, the server answers only requests for
// loopback hosts (see GuardHost). With TLS, clients check the host name themselves.
func StartHTTP(ctx context.Context, n network.Network, s *Security, flag, addr string, h http.Handler, l zerolog.Logger) (*HTTPServer, error) {
	listener, err := s.listen(ctx, n, flag, addr)
	if err != nil {
		return nil, err
	}
	served, scheme := listener, "http"
	if s.ServesTLS() {
		served, scheme = tls.NewListener(listener, s.httpsConfig()), "https"
	} else if isLoopback(addr) {
		h = GuardHost(LoopbackHost, h)
	}
	out := &HTTPServer{listener: listener, scheme: scheme, done: make(chan error, 1), server: &http.Server{
		Handler:           h,
		ReadHeaderTimeout: httpHeaderTimeout,
		ReadTimeout:       httpReadTimeout,
		IdleTimeout:       httpIdleTimeout,
		MaxHeaderBytes:    maxHeader,
		ErrorLog:          log.New(httpLog{l.With().Str("component", "http").Logger()}, "", 0),
	}}
	go func() {
		err := out.server.Serve(served)
		if errors.Is(err, http.ErrServerClosed) {
			err = nil
		}
		out.done <- err
	}()
	l.Debug().Stringer("addr", listener.Addr()).Msg("serving HTTP")
	return out, nil
}

// httpLog gives levels to the log lines of http.Server.
type httpLog struct{ log zerolog.Logger }

// Write logs one line, or a panic with its stack. Errors that any client can cause, such as a
// broken handshake, have the level debug, so that clients cannot fill the log.
func (w httpLog) Write(line []byte) (int, error) {
	text, stack, panicked := strings.Cut(string(bytes.TrimSpace(line)), "\ngoroutine ")
	var event *zerolog.Event
	switch {
	case panicked:
		event = w.log.Error().Str("stack", "goroutine "+stack)
	case strings.HasPrefix(text, "http: TLS handshake error"), strings.HasPrefix(text, "http: URL query contains semicolon"),
		strings.HasPrefix(text, "http2: "), strings.HasPrefix(text, "timeout waiting for "): // SETTINGS and PING of HTTP/2
		event = w.log.Debug()
	default:
		event = w.log.Warn()
	}
	event.Msg(strings.Map(printable, text))
	return len(line), nil
}

// printable drops control characters, because a terminal would obey them.
func printable(r rune) rune {
	if !unicode.IsPrint(r) {
		return -1
	}
	return r
}

// Addr returns host:port of the listener.
func (s *HTTPServer) Addr() string { return s.listener.Addr().String() }

// URL returns the URL of the handler.
func (s *HTTPServer) URL() string { return s.scheme + "://" + s.Addr() }

// Close lets requests finish until ctx ends, and then cancels them.
func (s *HTTPServer) Close(ctx context.Context) error {
	err := s.server.Shutdown(ctx)
	if ctx.Err() != nil {
		err = s.server.Close()
	}
	return errors.Join(err, <-s.done)
}

// GuardHost rejects requests for unknown host names. Otherwise a web site could point its own name
// to an address that only the visitor's browser reaches, and send requests there (DNS rebinding).
func GuardHost(known func(host string) bool, h http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		if host := cmp.Or(network.HostOf(req.Host), req.Host); !known(strings.Trim(host, "[]")) {
			http.Error(w, "this host name is not allowed: use an address of this machine, such as 127.0.0.1 or localhost", http.StatusForbidden)
			return
		}
		h.ServeHTTP(w, req)
	})
}

// LoopbackHost reports whether a host name always means this machine.
func LoopbackHost(host string) bool {
	addr, _ := netip.ParseAddr(host)
	return strings.EqualFold(host, "localhost") || addr.IsLoopback()
}
