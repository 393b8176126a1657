package gateway

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/known/fieldmaskpb"
)

// maxAnswer is the maximum size of an answer in bytes. A roster of 1000 peers has up to 3.2 MiB as
// JSON.
const maxAnswer = 8 << 20

// Conn lets a gRPC client of the bootstrap service speak HTTP/JSON. Errors are the same as over
// gRPC, with UNAVAILABLE if a call does not reach the service.
type Conn struct {
	base   string
	client *http.Client
	poll   time.Duration // the longest time between two polls of a Watch
}

// ParseURL checks a base URL, such as https://bootstrap.example or http://127.0.0.1:7780/prefix.
func ParseURL(raw string) (*url.URL, error) {
	u, err := url.Parse(raw)
	switch {
	case err != nil:
		return nil, fmt.Errorf("%q is not a URL: %w", raw, errors.Unwrap(err))
	case u.Scheme != "http" && u.Scheme != "https":
		return nil, fmt.Errorf("%q: the URL must begin with http:// or https://", raw)
	case u.Hostname() == "":
		return nil, fmt.Errorf("%q has no host; write http://HOST:PORT or https://HOST", raw)
	case u.User != nil:
		return nil, fmt.Errorf("%s: remove user and password; secrets go into --token-file", u.Redacted())
	case u.RawQuery != "" || u.Fragment != "":
		return nil, fmt.Errorf("%q: remove everything from the ? or # on", raw)
	}
	u.Path = strings.TrimRight(u.Path, "/")
	return u, nil
}

// NewConn returns a connection to the service at a base URL. The caller closes the client.
func NewConn(base *url.URL, client *http.Client) *Conn {
	return &Conn{base: base.String(), client: client, poll: time.Second}
}

// Invoke implements grpc.ClientConnInterface. Call options have no effect.
func (c *Conn) Invoke(ctx context.Context, method string, args, reply any, _ ...grpc.CallOption) error {
	req, err := c.request(ctx, method, args.(proto.Message).ProtoReflect())
	if err != nil {
		return err
	}
	resp, err := c.client.Do(req)
	if err != nil {
		return c.transportError(ctx, err)
	}
	defer func() { _ = resp.Body.Close() }()
	body, err := io.ReadAll(io.LimitReader(resp.Body, maxAnswer+1))
	switch {
	case err != nil:
		return c.transportError(ctx, err)
	case len(body) > maxAnswer:
		return status.Errorf(codes.ResourceExhausted, "%s answered with more than %d bytes", c.base, maxAnswer)
	case resp.StatusCode != http.StatusOK:
		return c.responseError(resp, body)
	}
	if err := decode(body, reply); err != nil {
		return status.Errorf(codes.Internal, "%s did not answer as a bootstrap service: %s", c.base, protojsonMessage(err))
	}
	return nil
}

// decode reads a message, and ignores fields of later versions.
func decode(body []byte, m any) error {
	return protojson.UnmarshalOptions{DiscardUnknown: true}.Unmarshal(body, m.(proto.Message))
}

// NewStream implements grpc.ClientConnInterface. Watch is the only stream.
func (c *Conn) NewStream(ctx context.Context, _ *grpc.StreamDesc, _ string, _ ...grpc.CallOption) (grpc.ClientStream, error) {
	return &pollingWatch{conn: c, ctx: ctx}, nil
}

// request builds the HTTP request for a gRPC method and its request message m. The route of the
// method says what goes into the JSON body: all of m, one named field, or nothing. The other
// fields become query parameters.
func (c *Conn) request(ctx context.Context, method string, m protoreflect.Message) (*http.Request, error) {
	i := slices.IndexFunc(routes, func(r route) bool { return r.method == path.Base(method) })
	if i < 0 {
		return nil, status.Errorf(codes.Unimplemented, "%s is not available over HTTP", method)
	}
	r := routes[i]
	var body []byte
	if r.body != noBody {
		in := m
		if r.body != wholeRequest {
			field := m.Descriptor().Fields().ByName(protoreflect.Name(r.body))
			in = m.Get(field).Message()
		}
		var err error
		if body, err = protojson.Marshal(in.Interface()); err != nil {
			return nil, status.Errorf(codes.InvalidArgument, "%s: %s", r.method, protojsonMessage(err))
		}
	}
	target := c.base + r.path
	if q := query(r, m); len(q) > 0 {
		target += "?" + q.Encode()
	}
	req, err := http.NewRequestWithContext(ctx, r.verb, target, bytes.NewReader(body))
	if err != nil {
		return nil, status.Error(codes.Internal, err.Error())
	}
	if r.body != noBody {
		req.Header.Set("Content-Type", "application/json")
	}
	req.Header.Set("Accept", "application/json")
	if deadline, ok := ctx.Deadline(); ok { // as gRPC does, so that the service can answer in time
		milliseconds := max(1, time.Until(deadline).Milliseconds())
		req.Header.Set("Grpc-Timeout", fmt.Sprintf("%dm", milliseconds))
	}
	return req, nil
}

// query returns the fields of m that belong in the URL because they are not in the body.
func query(r route, m protoreflect.Message) url.Values {
	q := url.Values{}
	for _, f := range r.parameters() {
		switch v := m.Get(f); {
		case !m.Has(f):
		case f.Message() == nil:
			q.Set(string(f.Name()), v.String())
		default: // the only message in a query is a mask
			mask := v.Message().Interface().(*fieldmaskpb.FieldMask)
			q.Set(string(f.Name()), strings.Join(mask.GetPaths(), ","))
		}
	}
	return q
}

// transportError returns the gRPC error for a call that got no complete answer.
func (c *Conn) transportError(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return status.FromContextError(ctx.Err()).Err()
	}
	if outer := (*url.Error)(nil); errors.As(err, &outer) {
		err = outer.Err // without the method and the URL
	}
	if strings.Contains(err.Error(), "malformed HTTP response") {
		return status.Errorf(codes.Unimplemented, "%s does not speak HTTP; for a gRPC port, give only HOST:PORT", c.base)
	}
	return status.Errorf(codes.Unavailable, "%s: %v", c.base, err)
}
