package daemon

import (
	"context"
	"path"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/stats"
	"google.golang.org/grpc/status"
)

// Observer collects metrics of a server. Its methods must not block, and may be called from any
// goroutine. The method parameter is a full gRPC name, "/package.Service/Method". For methods that
// the server does not have, it is UnknownMethod, so that clients cannot add names to the metrics.
type Observer interface {
	// CallEnded is called after each unary call, including rejected ones. It is also called for
	// each stream that is rejected before it opens.
	CallEnded(method string, code codes.Code, took time.Duration)
	// StreamOpened and StreamEnded are called for each stream.
	StreamOpened(method string)
	StreamEnded(method string, code codes.Code)
	// LimitHit is called for each call that exceeds a limit. The parameter is the name of the
	// limit's setting.
	LimitHit(limit string)
}

// UnknownMethod stands for all methods that the server does not have.
const UnknownMethod = "(unknown)"

type noObserver struct{}

func (noObserver) CallEnded(string, codes.Code, time.Duration) {}
func (noObserver) StreamOpened(string)                         {}
func (noObserver) StreamEnded(string, codes.Code)              {}
func (noObserver) LimitHit(string)                             {}

// reportRejected reports a call that no handler gets.
func (s *Server) reportRejected(method string, err error) {
	if !s.hasMethod(method) {
		method = UnknownMethod
	}
	s.observer.CallEnded(method, codeOf(err), 0)
}

// oversizeReporter is a stats.Handler that tells the Observer about requests above gRPC's maximum
// message size. gRPC rejects those itself, before our own check of the size can see them.
type oversizeReporter struct{ *Server }

func (u oversizeReporter) HandleRPC(ctx context.Context, event stats.RPCStats) {
	if end, ok := event.(*stats.End); ok && strings.Contains(status.Convert(end.Error).Message(), "larger than max") {
		method, _ := grpc.Method(ctx)
		u.observer.LimitHit(limitRequestBytes)
		u.reportRejected(method, end.Error)
	}
}

func (oversizeReporter) TagRPC(ctx context.Context, _ *stats.RPCTagInfo) context.Context { return ctx }
func (oversizeReporter) TagConn(ctx context.Context, _ *stats.ConnTagInfo) context.Context {
	return ctx
}
func (oversizeReporter) HandleConn(context.Context, stats.ConnStats) {}

// codeOf returns the code that a client gets for the error of a call.
func codeOf(err error) codes.Code {
	if s, ok := status.FromError(err); ok {
		return s.Code()
	}
	return status.FromContextError(err).Code()
}

// hasMethod reports whether the server has a method with this full name.
func (s *Server) hasMethod(method string) bool {
	service := strings.Trim(path.Dir(method), "/")
	return slices.ContainsFunc(s.GetServiceInfo()[service].Methods, func(m grpc.MethodInfo) bool {
		return method == "/"+service+"/"+m.Name // exactly, so that clients cannot add slashes
	})
}
