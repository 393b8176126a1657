package daemon

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/health"
	"google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/reflection"
	"google.golang.org/grpc/status"

	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/network"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
	nodev1 "peerlab.example/peerlab/proto/peerlab/node/v1"
)

// stopGrace is how long open calls may take when the server closes.
const stopGrace = time.Second

// ServerConfig configures the gRPC server of a daemon.
type ServerConfig struct {
	// Role is bootstrap, peer or coordinator. Name is the name of the daemon.
	Role, Name string
	Network    network.Network
	// ListenFlag is the setting of the server's address, for errors; empty means --listen.
	ListenFlag string
	// Security may be nil on loopback.
	Security *Security
	// Events is the log for WatchEvents; may be nil.
	Events *event.Log
	Log    zerolog.Logger
	// OperatorMethods are the full names of methods that need the token of operators.
	OperatorMethods []string
	// OperatorSetting is the setting of that token, for errors; empty means --operator-token-file.
	OperatorSetting string
	// Limits are the limits for callers. By default, there are none.
	Limits Limits
	// Observer may be nil.
	Observer Observer
	// CheckHeader, if set, can reject an authorized call.
	CheckHeader func(metadata.MD) error
	// Before, if set, is called before each call except health checks. It can delay the call.
	Before func(context.Context)
	// Panicked, if set, is called when a handler has panicked.
	Panicked func(value string, stack []byte)
}

// Server is the gRPC server of a daemon. Services are registered before Start.
type Server struct {
	*grpc.Server
	cfg      ServerConfig
	log      zerolog.Logger
	health   *health.Server
	limits   *limiter
	closing  context.Context // ends all streams when Close begins
	close    context.CancelFunc
	listener net.Listener
	serving  sync.WaitGroup
	failed   atomic.Pointer[error] // the first error of a listener

	observer    Observer
	healthCalls openCalls
}

// NewServer makes a server with health, reflection, version and events, and starts nothing.
func NewServer(cfg ServerConfig) *Server {
	s := &Server{
		cfg: cfg, log: cfg.Log.With().Str("component", "node").Logger(), health: health.NewServer(),
		observer: cmp.Or[Observer](cfg.Observer, noObserver{}),
	}
	s.limits = newLimiter(cfg.Limits, s.observer.LimitHit)
	s.closing, s.close = context.WithCancel(context.Background())
	s.Server = grpc.NewServer(
		grpc.Creds(cfg.Security.serverCredentials()),
		grpc.ConnectionTimeout(connectTimeout), // clients wait no longer than this
		grpc.InTapHandle(s.admit),
		// The server never pings. By default it would, and so close connections to clients that
		// were frozen for two hours.
		grpc.KeepaliveParams(keepalive.ServerParameters{Time: never}),
		// Our clients wait at least 10 s between pings. The server accepts twice as many, to be
		// safe.
		grpc.KeepaliveEnforcementPolicy(keepalive.EnforcementPolicy{MinTime: 5 * time.Second, PermitWithoutStream: true}),
		grpc.ReadBufferSize(readBuffer),
		grpc.MaxHeaderListSize(maxHeader), // headers arrive before the token is checked, and gRPC would accept 16 MiB
		grpc.StaticStreamWindowSize(flowWindow),
		grpc.StaticConnWindowSize(flowWindow),
		grpc.MaxRecvMsgSize(cfg.Limits.hardBytes()),
		grpc.StatsHandler(oversizeReporter{s}),
		grpc.UnaryInterceptor(s.serveCall),
		grpc.StreamInterceptor(s.serveStream),
		grpc.UnknownServiceHandler(s.unknownMethod),
	)
	grpc_health_v1.RegisterHealthServer(s, s.health)
	reflection.Register(s)
	nodev1.RegisterNodeServiceServer(s, versionService{answer: Version(cfg.Role, cfg.Name)})
	if cfg.Events != nil {
		eventv1.RegisterEventServiceServer(s, event.NewService(cfg.Events))
	}
	return s
}

// Start listens and then serves until Close. Errors name the address and its setting.
func (s *Server) Start(ctx context.Context, addr string) error {
	flag := cmp.Or(s.cfg.ListenFlag, "--listen")
	l, err := s.cfg.Security.listen(ctx, s.cfg.Network, flag, addr)
	if err != nil {
		return err
	}
	s.listener = l
	s.serve(l)
	s.log.Debug().Stringer("addr", l.Addr()).Msg("serving gRPC")
	return nil
}

// serve answers the connections of a listener until the server closes.
func (s *Server) serve(l net.Listener) {
	s.serving.Go(func() {
		if err := s.Serve(l); err != nil && !errors.Is(err, grpc.ErrServerStopped) {
			s.failed.CompareAndSwap(nil, new(fmt.Errorf("serve %s: %w", l.Addr(), err)))
		}
	})
}

// listen opens a listener on an address that CheckBind allows.
func (s *Security) listen(ctx context.Context, n network.Network, flag, addr string) (net.Listener, error) {
	if err := s.CheckBind(flag, addr); err != nil {
		return nil, err
	}
	l, err := n.Listen(ctx, addr)
	return l, ListenError(flag, err)
}

// ListenError adds the setting of the address to the error of a listener.
func ListenError(flag string, err error) error {
	if op, ok := errors.AsType[*net.OpError](err); ok && op.Op == "listen" {
		return fmt.Errorf("%w; choose another address with %s", err, flag)
	}
	return err
}

// Addr is host:port of the listener; known after Start.
func (s *Server) Addr() string { return s.listener.Addr().String() }

// SetServing sets the health of the server and of all its services.
func (s *Server) SetServing(ok bool) {
	state := grpc_health_v1.HealthCheckResponse_NOT_SERVING
	if ok {
		state = grpc_health_v1.HealthCheckResponse_SERVING
	}
	s.health.SetServingStatus("", state)
	for name := range s.GetServiceInfo() {
		s.health.SetServingStatus(name, state)
	}
}

// Drain sets health to NOT_SERVING for good. The server still answers calls.
func (s *Server) Drain() { s.health.Shutdown() }

// Close is Shutdown with one second for open calls.
func (s *Server) Close() error {
	ctx, cancel := context.WithTimeout(context.Background(), stopGrace)
	defer cancel()
	return s.Shutdown(ctx)
}

// Shutdown drains, ends all streams with UNAVAILABLE, and lets calls finish until ctx ends. It can
// be called more than once, and without Start.
func (s *Server) Shutdown(ctx context.Context) error {
	s.Drain()
	s.close()
	cancelForcedStop := context.AfterFunc(ctx, s.Stop)
	defer cancelForcedStop()
	s.GracefulStop()
	s.serving.Wait()
	if err := s.failed.Load(); err != nil {
		return *err
	}
	return nil
}

// serveCall runs unary calls. It checks the message, and turns a panic into an error.
func (s *Server) serveCall(ctx context.Context, req any, info *grpc.UnaryServerInfo, handler grpc.UnaryHandler) (_ any, err error) {
	began := time.Now()
	defer func() { s.observer.CallEnded(info.FullMethod, codeOf(err), time.Since(began)) }()
	defer s.recovered(&err)
	s.before(ctx, info.FullMethod)
	if err := s.limits.size(req); err != nil {
		return nil, err
	}
	return handler(ctx, req)
}

// serveStream runs streams. When the server closes, it ends the context of the stream, because
// GracefulStop waits for the handler. The client gets UNAVAILABLE and can use another server.
func (s *Server) serveStream(srv any, ss grpc.ServerStream, info *grpc.StreamServerInfo, handler grpc.StreamHandler) (err error) {
	if s.hasMethod(info.FullMethod) {
		s.observer.StreamOpened(info.FullMethod)
		defer func() { s.observer.StreamEnded(info.FullMethod, codeOf(err)) }()
	}
	defer s.recovered(&err)
	ctx, cancel := context.WithCancel(ss.Context())
	defer cancel()
	defer context.AfterFunc(s.closing, cancel)()
	s.before(ctx, info.FullMethod)
	if !isHealth(info.FullMethod) {
		done, err := s.limits.watch(watchClientKey(ctx))
		if err != nil {
			return err
		}
		defer done()
	}
	err = handler(srv, limitedStream{ServerStream: ss, ctx: ctx, limits: s.limits})
	// If our shutdown cancelled the handler, and the client is still there, tell it why.
	if s.closing.Err() != nil && ss.Context().Err() == nil && isCancellation(err) {
		return status.Error(codes.Unavailable, "the "+s.cfg.Role+" is shutting down")
	}
	return err
}

func isCancellation(err error) bool {
	return errors.Is(err, context.Canceled) || status.Code(err) == codes.Canceled
}

func (s *Server) before(ctx context.Context, method string) {
	if s.cfg.Before != nil && !isHealth(method) {
		s.cfg.Before(ctx)
	}
}

// recovered is deferred. It logs a panic and sets err, so that the daemon keeps running.
func (s *Server) recovered(err *error) {
	if v := recover(); v != nil {
		value, stack := fmt.Sprint(v), debug.Stack()
		s.log.Error().Str("panic", value).Bytes("stack", stack).Msg("a call panicked")
		if s.cfg.Panicked != nil {
			s.cfg.Panicked(value, stack)
		}
		*err = status.Errorf(codes.Internal, "the call panicked: %v", v)
	}
}

// limitedStream is a grpc.ServerStream with its own context. It limits the size of messages.
type limitedStream struct {
	grpc.ServerStream
	ctx    context.Context
	limits *limiter
}

func (s limitedStream) Context() context.Context { return s.ctx }

func (s limitedStream) RecvMsg(m any) error {
	if err := s.ServerStream.RecvMsg(m); err != nil {
		return err
	}
	return s.limits.size(m)
}

// unknownMethod answers calls of methods that the server does not have.
func (s *Server) unknownMethod(_ any, ss grpc.ServerStream) error {
	method, _ := grpc.MethodFromServerStream(ss)
	err := status.Errorf(codes.Unimplemented, "unknown method %q", method)
	s.reportRejected(method, err)
	return err
}
