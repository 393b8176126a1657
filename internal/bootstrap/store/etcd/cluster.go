package etcd

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/status"

	"peerlab.example/peerlab/internal/bootstrap"
	"peerlab.example/peerlab/internal/daemon"
	"peerlab.example/peerlab/internal/lib/sleep"
	"peerlab.example/peerlab/internal/network"
)

const (
	// tryTimeout is how long one member of etcd may take before the store tries the next one.
	tryTimeout = 600 * time.Millisecond
	// retryPause is the time before the next try after a member has returned an error.
	retryPause = 50 * time.Millisecond
	// keepAlive is how long a connection may be silent before it is tested. gRPC allows no less.
	keepAlive = 10 * time.Second
)

// cluster runs transactions through etcd's client, which calls the members in turn and skips
// learners. The client would wait for a frozen member, so cluster limits the time of each try.
type cluster struct {
	client *clientv3.Client
	login  *login
}

// newCluster returns a cluster that connects on its first call.
func newCluster(cfg Config) (*cluster, error) {
	l := &login{user: cfg.Username, password: cfg.Password}
	options := daemon.DialOptions(network.System(), cfg.Security, keepAlive)
	client, err := clientv3.New(clientv3.Config{
		Endpoints:   cfg.Endpoints,
		DialOptions: append(options, grpc.WithChainUnaryInterceptor(failFast, l.intercept)),
		Logger:      zap.NewNop(), // errors have the same information
	})
	if err != nil {
		return nil, err
	}
	l.client = client
	return &cluster{client: client, login: l}, nil
}

// failFast lets a call without any connection fail at once with the reason, such as an untrusted
// certificate. By default, the client waits until the deadline and then returns no reason.
func failFast(ctx context.Context, method string, req, reply any,
	conn *grpc.ClientConn, call grpc.UnaryInvoker, options ...grpc.CallOption,
) error {
	return call(ctx, method, req, reply, conn, append(options, grpc.WaitForReady(false))...)
}

// close ends all calls and logins.
func (c *cluster) close() {
	_ = c.client.Close() // fails only if it is closed already
	c.login.wait()
}

// txn runs a transaction. If a member does not answer or cannot work, for example because it has
// lost contact with the others, txn tries the next member until ctx ends. An unanswered try may
// still have made its change. Then the conditions of the next try fail, and the service reads the
// group again.
func (c *cluster) txn(ctx context.Context, conditions []clientv3.Cmp, then ...clientv3.Op) (*clientv3.TxnResponse, error) {
	for {
		try, cancel := context.WithTimeout(clientv3.WithRequireLeader(ctx), tryTimeout)
		resp, err := c.client.Txn(try).If(conditions...).Then(then...).Commit()
		expired := try.Err() != nil
		cancel()
		switch {
		case err == nil:
			return resp, nil
		case c.client.Ctx().Err() != nil:
			return nil, bootstrap.ErrClosed
		case ctx.Err() != nil:
			return nil, ctx.Err()
		case expired || timedOut(err):
			continue
		case !c.anotherMayWork(err) || sleep.For(ctx, retryPause) != nil:
			return nil, fmt.Errorf("etcd at %s: %w", strings.Join(c.client.Endpoints(), ","), simplifyError(err))
		}
	}
}

// timedOut reports whether a member took too long. etcd knows the deadline, too, and may notice it
// before the context ends.
func timedOut(err error) bool {
	code, reason := status.Code(err), daemon.Reason(err)
	return code == codes.DeadlineExceeded || code == codes.Canceled ||
		reason == context.DeadlineExceeded.Error() || strings.HasPrefix(reason, rpctypes.ErrTimeout.Error())
}

// anotherMayWork reports whether err concerns only one member or its connection.
func (c *cluster) anotherMayWork(err error) bool {
	code := status.Code(err)
	if e, ok := errors.AsType[rpctypes.EtcdError](err); ok {
		code = e.Code()
	}
	return code == codes.Unavailable && c.client.ActiveConnection().GetState() != connectivity.TransientFailure
}

// simplifyError removes the words that gRPC adds to an error. The error of a request that is too
// large becomes an ErrTooLarge.
func simplifyError(err error) error {
	if errors.Is(err, rpctypes.ErrRequestTooLarge) {
		return fmt.Errorf("%w: %w", bootstrap.ErrTooLarge, err)
	}
	return daemon.Cause(err)
}
