package bootstrap

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"peerlab.example/peerlab/internal/lib/sleep"
	bootstrapv1 "peerlab.example/peerlab/proto/peerlab/bootstrap/v1"
)

// This file writes changes to rosters. A roster is the short list of peers through which newcomers
// join a group. Each entry has a lease, which its peer must renew. A change loads the roster,
// computes the next one, and stores it with a compare-and-swap, since several services may share
// the store.
//
// Each group with pending changes has one worker goroutine, applyQueued, which stores them in
// batches.

const (
	// callTimeout limits one call of the store. It is enough for a busy store, and leaves time for
	// another try if an etcd member does not answer.
	callTimeout = 2 * time.Second
	// changeTimeout limits a change whose caller has no deadline.
	changeTimeout = 10 * time.Second
	// maxMargin limits how long before a caller's deadline we stop waiting for the store, so that
	// our error still reaches the caller.
	maxMargin = 500 * time.Millisecond
)

// changeFunc returns the roster after a change, such as a join. It must be idempotent, because it
// may be applied several times.
type changeFunc func(r *bootstrapv1.Roster, now time.Time) *bootstrapv1.Roster

// changeRequest is a change that waits for the store.
type changeRequest struct {
	change changeFunc
	now    time.Time
	done   chan struct{} // closed when the fields below are set

	before, after *bootstrapv1.Roster
	err           error
}

// apply changes the roster of a group, and returns the new one. Requests that arrive while the
// store is busy with the same group are batched into the next swap. So callers of one service never
// conflict, and share the cost of a durable write.
func (s *Service) apply(ctx context.Context, group string, change changeFunc) (*bootstrapv1.Roster, error) {
	r := &changeRequest{change: change, now: time.Now(), done: make(chan struct{})}
	s.mu.Lock()
	// A group has a key in s.waiting, even with no requests, for as long as its worker runs.
	waiting, hasWorker := s.waiting[group]
	s.waiting[group] = append(waiting, r)
	if !hasWorker {
		go s.applyQueued(group)
	}
	s.mu.Unlock()
	err := callWithTimeout(ctx, changeTimeout, func(ctx context.Context) error {
		select {
		case <-r.done:
			return r.err
		case <-ctx.Done():
			return ctx.Err()
		}
	})
	if err != nil {
		return nil, err
	}
	return r.after, nil
}

// applyQueued applies the changes of a group until none are waiting.
func (s *Service) applyQueued(group string) {
	for {
		s.mu.Lock()
		batch := s.waiting[group]
		if len(batch) == 0 {
			delete(s.waiting, group)
			s.idle.Broadcast()
			s.mu.Unlock()
			return
		}
		s.waiting[group] = nil
		s.mu.Unlock()
		s.commit(group, batch)
	}
}

// commit stores the changes of a batch and completes its requests.
func (s *Service) commit(group string, batch []*changeRequest) {
	err := s.swap(group, batch)
	if len(batch) > 1 && (errors.Is(err, ErrTooLarge) || errors.Is(err, ErrTooManyGroups)) {
		for i := range batch { // some may fit without the others
			s.commit(group, batch[i:i+1])
		}
		return
	}
	changed := false
	for _, r := range batch {
		r.err = err
		if err == nil && r.before != r.after {
			changed = true
			if n := countExpired(r.before, r.now); n > 0 {
				s.meter.LeasesEnded(n)
			}
			s.announce(r.before, r.after)
		}
		close(r.done)
	}
	if changed {
		s.mu.Lock()
		defer s.mu.Unlock()
		close(s.changed) // wakes the Watch streams
		s.changed = make(chan struct{})
	}
}

// swap applies the requests one after the other and stores the result. It starts again after a
// conflict with another service on the same store.
func (s *Service) swap(group string, batch []*changeRequest) error {
	ctx, cancel := context.WithTimeout(context.Background(), changeTimeout)
	defer cancel()
	for try := 0; ; try++ {
		base, err := s.load(ctx, group)
		if err != nil {
			return err
		}
		next := base
		// Peers could not renew their leases while the service or its store was down.
		if up := s.upSince.Load(); up != nil {
			next = extendLeasesAfterOutage(base, *up, time.Now())
		}
		for _, r := range batch {
			r.before = next
			next = r.change(next, r.now)
			r.after = next
		}
		if next == base {
			return nil
		}
		err = s.callStore(ctx, "swap", func(ctx context.Context) error {
			return s.store.CompareAndSwap(ctx, group, base.GetRevision(), next)
		})
		if err == nil {
			return nil
		}
		if errors.Is(err, ErrConflict) {
			if sleep.For(ctx, conflictPause(try)) == nil {
				continue
			}
		}
		return fmt.Errorf("change group %s: %w", group, err)
	}
}

// conflictPause returns a random pause, which keeps two services from colliding again and again.
// Its upper limit starts at 1 ms, and doubles with each try.
func conflictPause(try int) time.Duration {
	const longest = 20 * time.Millisecond
	doublings := min(try, 10) // so that the shift cannot overflow
	return rand.N(min(longest, time.Millisecond<<doublings))
}

// load reads a group from the store.
func (s *Service) load(ctx context.Context, group string) (r *bootstrapv1.Roster, err error) {
	err = s.callStore(ctx, "load", func(ctx context.Context) error {
		r, err = s.store.Load(ctx, group)
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("load group %s: %w", group, err)
	}
	return r, nil
}

// loadLive reads a group and removes the peers whose leases have ended.
func (s *Service) loadLive(ctx context.Context, group string) (*bootstrapv1.Roster, error) {
	r, err := s.load(ctx, group)
	if err == nil && countExpired(r, time.Now()) > 0 {
		return s.apply(ctx, group, Expire)
	}
	return r, err
}

// callWithTimeout runs call with a timeout. If ctx has a deadline, call must end a little earlier,
// so that the caller gets the reason and not just a timeout. The margin is a quarter of the
// remaining time, at most maxMargin.
func callWithTimeout(ctx context.Context, timeout time.Duration, call func(context.Context) error) error {
	if deadline, ok := ctx.Deadline(); ok {
		left := time.Until(deadline)
		margin := min(left/4, maxMargin)
		timeout = max(0, min(timeout, left-margin))
	}
	callCtx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	err := call(callCtx)
	if errors.Is(err, context.DeadlineExceeded) && ctx.Err() == nil {
		return fmt.Errorf("the store gave no answer within %v", timeout.Round(time.Millisecond))
	}
	return err
}
