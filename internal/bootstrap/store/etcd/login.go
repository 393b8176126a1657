package etcd

import (
	"cmp"
	"context"
	"errors"
	"sync"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
)

// login adds the token of a user to each call. etcd's client can do that too, but it sends an
// expired token along with the password, and some versions of etcd refuse such a login. It also
// logs in once for each waiting call, although etcd needs much processor time to check a password.
type login struct {
	client         *clientv3.Client
	user, password string
	tasks          sync.WaitGroup

	mu    sync.Mutex
	token *string // nil until a login succeeds; empty if etcd has not enabled logins
	// attempt stands for the latest login, which concurrent calls wait for. It is done when that
	// login finishes, or after tryTimeout. Its cause is the result: errLoggedIn, or why it failed.
	attempt context.Context
}

// intercept logs in before the first call, because etcd would otherwise take the user from the
// certificate. It logs in again if etcd refuses the token.
func (l *login) intercept(ctx context.Context, method string, req, reply any,
	conn *grpc.ClientConn, call grpc.UnaryInvoker, options ...grpc.CallOption,
) error {
	if l.user == "" || method == etcdserverpb.Auth_Authenticate_FullMethodName {
		return call(ctx, method, req, reply, conn, options...)
	}
	for {
		token, err := l.await(ctx)
		if err != nil {
			return err
		}
		err = call(withToken(ctx, *token), method, req, reply, conn, options...)
		if !needsLogin(*token, rpctypes.Error(err)) {
			return err
		}
		l.forget(token)
	}
}

func withToken(ctx context.Context, token string) context.Context {
	if token == "" {
		return ctx
	}
	return metadata.AppendToOutgoingContext(ctx, rpctypes.TokenFieldNameGRPC, token)
}

// needsLogin reports whether the token has expired, or an administrator has changed users or
// enabled logins.
func needsLogin(token string, err error) bool {
	return errors.Is(err, rpctypes.ErrInvalidAuthToken) || errors.Is(err, rpctypes.ErrAuthOldRevision) ||
		errors.Is(err, rpctypes.ErrUserEmpty) || token == "" && errors.Is(err, rpctypes.ErrPermissionDenied)
}

// await returns the token. Without one, it waits for a login, which concurrent calls share.
func (l *login) await(ctx context.Context) (*string, error) {
	for {
		token, attempt := l.tokenOrAttempt()
		if token != nil {
			return token, nil
		}
		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-attempt.Done():
		}
		if err := context.Cause(attempt); !errors.Is(err, errLoggedIn) {
			return nil, err
		}
	}
}

// errLoggedIn is the cause of an attempt that has succeeded.
var errLoggedIn = errors.New("logged in")

// tokenOrAttempt returns the token, or else a login in progress. A login that takes longer than
// tryTimeout continues, because etcd may only be busy, but the next call starts another.
func (l *login) tokenOrAttempt() (*string, context.Context) {
	l.mu.Lock()
	defer l.mu.Unlock()
	clientCtx := l.client.Ctx()
	switch {
	// The client is closed, so return an attempt that has already failed.
	case clientCtx.Err() != nil:
		return nil, clientCtx
	case l.token == nil && (l.attempt == nil || l.attempt.Err() != nil):
		limited, cancel := context.WithTimeout(clientCtx, tryTimeout)
		attempt, finish := context.WithCancelCause(limited)
		l.attempt = attempt
		l.tasks.Go(func() {
			defer cancel()
			finish(cmp.Or(l.authenticate(), errLoggedIn))
		})
	}
	return l.token, l.attempt
}

// authenticate gets a token from one member.
func (l *login) authenticate() error {
	ctx, cancel := context.WithTimeout(clientv3.WithRequireLeader(l.client.Ctx()), openTimeout)
	defer cancel()
	var token string
	if resp, err := l.client.Authenticate(ctx, l.user, l.password); err == nil {
		token = resp.Token
	} else if !errors.Is(err, rpctypes.ErrAuthNotEnabled) {
		return err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.token = &token
	return nil
}

// forget drops a token, unless a login has replaced it already.
func (l *login) forget(token *string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.token == token {
		l.token = nil
	}
}

// wait returns when all logins have ended. The client must be closed, so that no more begin.
func (l *login) wait() {
	// This takes l.mu, and so waits for a call that is just adding a login to l.tasks.
	l.tokenOrAttempt()
	l.tasks.Wait()
}
