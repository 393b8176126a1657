package gateway

import (
	"cmp"
	"context"
	_ "embed"
	"net/http"
	"strings"

	"github.com/grpc-ecosystem/grpc-gateway/v2/runtime"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/protojson"

	bootstrapv1 "peerlab.example/peerlab/proto/peerlab/bootstrap/v1"
	transcoder "peerlab.example/peerlab/proto/peerlab/bootstrap/v1/gateway"
)

// DefaultMaxRequestBytes is the default limit of a request. The largest valid Join has about 2 KiB,
// or 12 KiB if the client writes each character as a JSON escape such as \u0061.
const DefaultMaxRequestBytes = 64 << 10

//go:embed bootstrap.swagger.json
var description []byte

// Options configures a handler. The zero value is usable.
type Options struct {
	// MaxRequestBytes limits the length of a body; 0 means DefaultMaxRequestBytes.
	MaxRequestBytes int64
	// LimitHit, if set, is called for each request that exceeds MaxRequestBytes.
	LimitHit func(limit string)
	// NoStreams makes Watch UNIMPLEMENTED, so that clients poll. Set it where the platform does not
	// stream, or where open requests cost money.
	NoStreams bool
}

type handler struct {
	Options
	mux http.Handler
}

// NewHandler returns the handler of /v1/* and /openapi.json. It calls the service through conn, a
// connection to a grpc.Server, so that interceptors see each call. The headers Authorization,
// X-Forwarded-For and Grpc-Timeout are passed on, and no others.
func NewHandler(conn grpc.ClientConnInterface, o Options) (http.Handler, error) {
	o.MaxRequestBytes = cmp.Or(o.MaxRequestBytes, DefaultMaxRequestBytes)
	drop := func(string) (string, bool) { return "", false }
	mux := runtime.NewServeMux(
		runtime.WithMarshalerOption(runtime.MIMEWildcard, &runtime.JSONPb{
			MarshalOptions: protojson.MarshalOptions{EmitDefaultValues: true}, // an empty roster says "count":0
		}),
		runtime.WithErrorHandler(func(_ context.Context, _ *runtime.ServeMux, _ runtime.Marshaler, w http.ResponseWriter, _ *http.Request, err error) {
			WriteError(w, err)
		}),
		runtime.WithIncomingHeaderMatcher(drop),
		runtime.WithOutgoingHeaderMatcher(drop),
		runtime.WithOutgoingTrailerMatcher(drop),
		runtime.WithDisablePathLengthFallback(),
	)
	client := bootstrapv1.NewBootstrapServiceClient(earlyErrorConn{conn})
	if err := transcoder.RegisterBootstrapServiceHandlerClient(context.Background(), mux, client); err != nil {
		return nil, err
	}
	// A web page of another site must not call a service on the user's machine.
	origin := http.NewCrossOriginProtection()
	origin.SetDenyHandler(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		WriteError(w, status.Error(codes.PermissionDenied, "requests from web pages of other origins are refused"))
	}))
	return origin.Handler(&handler{Options: o, mux: mux}), nil
}

// ServeHTTP implements http.Handler.
func (h *handler) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	if req.URL.Path == "/openapi.json" && (req.Method == http.MethodGet || req.Method == http.MethodHead) {
		w.Header().Set("Content-Type", "application/json")
		_, _ = w.Write(description)
		return
	}
	r, found, verbs := match(req)
	if !found {
		rejectUnrouted(w, req, verbs)
		return
	}
	if r.method == "Watch" && h.NoStreams {
		WriteError(w, status.Error(codes.Unimplemented, "this service does not stream: poll GET /v1/list?known_revision=N"))
		return
	}
	if err := h.check(w, req, r); err != nil {
		WriteError(w, err)
		return
	}
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set("X-Content-Type-Options", "nosniff")
	// The mux does not need these headers, because all bodies are JSON. It would log invalid ones.
	req.Header.Del("Accept")
	req.Header.Del("Content-Type")
	h.mux.ServeHTTP(w, req)
}

// rejectUnrouted answers a request without a route. verbs are the methods that its path accepts.
func rejectUnrouted(w http.ResponseWriter, req *http.Request, verbs []string) {
	if len(verbs) == 0 {
		WriteError(w, status.Errorf(codes.NotFound, "unknown path %q; the paths are %s", req.URL.Path, paths()))
		return
	}
	allowed := strings.Join(verbs, ", ")
	w.Header().Set("Allow", allowed)
	writeStatus(w, http.StatusMethodNotAllowed,
		status.Errorf(codes.Unimplemented, "%s accepts %s, not %s", req.URL.Path, allowed, req.Method))
}

// earlyErrorConn wraps the connection of the transcoder, the generated code that turns HTTP
// requests into gRPC calls. If the service rejects a Watch, earlyErrorConn returns the error before
// the transcoder starts to stream the response. So the client gets a normal HTTP error.
type earlyErrorConn struct {
	grpc.ClientConnInterface
}

// NewStream implements grpc.ClientConnInterface. Watch is the only stream.
func (c earlyErrorConn) NewStream(ctx context.Context, desc *grpc.StreamDesc, method string, opts ...grpc.CallOption) (grpc.ClientStream, error) {
	s, err := c.ClientConnInterface.NewStream(ctx, desc, method, opts...)
	return earlyErrorStream{s}, err
}

type earlyErrorStream struct{ grpc.ClientStream }

// Header also returns the error of a stream that ended before it had a header.
func (s earlyErrorStream) Header() (metadata.MD, error) {
	header, err := s.ClientStream.Header()
	if header == nil && err == nil {
		err = s.RecvMsg(&bootstrapv1.WatchResponse{})
	}
	return header, err
}
