package sleep

import (
	"context"
	"errors"
	"sync"
	"time"
)

// pausableTimeout is the timeout of a context, which finds it under timeoutKey.
type pausableTimeout struct {
	cause error
	timer *time.Timer

	mu     sync.Mutex
	pauses int           // guarded by mu; the number of pauses in progress
	end    time.Time     // guarded by mu; valid while there is no pause
	left   time.Duration // guarded by mu; valid during a pause
}

type timeoutKey struct{}

// WithPausableTimeout is like context.WithTimeoutCause, but PauseTimeout can stop its clock. The
// deadline of a context must not move, so the context's own methods show this timeout only as a
// cancellation. Use the functions Deadline and TimedOut instead.
func WithPausableTimeout(ctx context.Context, limit time.Duration, cause error) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(ctx)
	t := &pausableTimeout{cause: cause, end: time.Now().Add(limit), timer: time.AfterFunc(limit, func() { cancel(cause) })}
	return context.WithValue(ctx, timeoutKey{}, t), func() {
		t.timer.Stop()
		cancel(nil)
	}
}

// PauseTimeout stops the innermost pausable timeout of ctx, if it has one, until resume is called.
// Pauses may overlap.
func PauseTimeout(ctx context.Context) (resume func()) {
	t, ok := ctx.Value(timeoutKey{}).(*pausableTimeout)
	if !ok {
		return func() {}
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.pauses++
	if t.pauses == 1 {
		t.timer.Stop()
		t.left = time.Until(t.end)
	}
	return t.resume
}

func (t *pausableTimeout) resume() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.pauses--
	if t.pauses == 0 {
		t.end = time.Now().Add(t.left)
		t.timer.Reset(t.left)
	}
}

// earliestEnd returns when the timeout expires if it runs from now on.
func (t *pausableTimeout) earliestEnd() time.Time {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.pauses > 0 {
		return time.Now().Add(t.left)
	}
	return t.end
}

// Deadline is like ctx.Deadline, but includes a pausable timeout.
func Deadline(ctx context.Context) (time.Time, bool) {
	fixed, hasFixed := ctx.Deadline()
	if t, ok := ctx.Value(timeoutKey{}).(*pausableTimeout); ok {
		if end := t.earliestEnd(); !hasFixed || end.Before(fixed) {
			return end, true
		}
	}
	return fixed, hasFixed
}

// TimedOut reports whether a deadline or a pausable timeout has ended ctx.
func TimedOut(ctx context.Context) bool {
	t, ok := ctx.Value(timeoutKey{}).(*pausableTimeout)
	return errors.Is(ctx.Err(), context.DeadlineExceeded) || ok && errors.Is(context.Cause(ctx), t.cause)
}
