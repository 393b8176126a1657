package bootstrap

import (
	"context"
	"errors"
	"math/rand/v2"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"peerlab.example/peerlab/internal/lib/sleep"
	bootstrapv1 "peerlab.example/peerlab/proto/peerlab/bootstrap/v1"
)

// A client waits for at most minBackoff before the first retry. This limit doubles with each retry,
// up to maxBackoff. The actual wait is random, and at least half of the limit.
const (
	minBackoff = 50 * time.Millisecond
	maxBackoff = time.Second
)

// NewClient returns a client over a connection, which the caller closes. The client retries a call
// that fails with UNAVAILABLE. After the timeout, it returns that error. The timeout does not apply
// to Watch: its caller restarts a Watch that breaks.
func NewClient(conn grpc.ClientConnInterface, timeout time.Duration) bootstrapv1.BootstrapServiceClient {
	return bootstrapv1.NewBootstrapServiceClient(&retryingConn{conn, timeout})
}

// retryingConn is a connection whose unary calls have a deadline and are retried.
type retryingConn struct {
	grpc.ClientConnInterface
	timeout time.Duration
}

// Invoke implements grpc.ClientConnInterface.
func (c *retryingConn) Invoke(ctx context.Context, method string, args, reply any, opts ...grpc.CallOption) error {
	begun := time.Now()
	ctx, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	var lastUnavailable error
	for backoff := minBackoff; ; backoff = min(2*backoff, maxBackoff) {
		err := c.ClientConnInterface.Invoke(ctx, method, args, reply, opts...)
		switch timedOut := status.Code(err) == codes.DeadlineExceeded; {
		case timedOut && lastUnavailable != nil:
			return lastUnavailable // more useful than a timeout
		case timedOut && errors.Is(ctx.Err(), context.DeadlineExceeded):
			return status.Errorf(codes.DeadlineExceeded, "no answer within %s", time.Since(begun).Round(time.Millisecond))
		case status.Code(err) != codes.Unavailable:
			return err
		}
		lastUnavailable = err
		pause := backoff/2 + rand.N(backoff/2+1)
		if deadline, ok := ctx.Deadline(); ok && time.Until(deadline) <= pause {
			return err // there is no time for another try
		}
		if sleep.For(ctx, pause) != nil {
			return err
		}
	}
}
