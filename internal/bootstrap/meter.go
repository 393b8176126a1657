package bootstrap

import (
	"context"
	"errors"
	"time"
)

// Meter collects the metrics of a service. Its methods must not block, and any goroutine may call
// them.
type Meter interface {
	// StoreCall reports one call to the store. operation is load, swap, groups or healthy. result
	// is ok, conflict, too_many_groups, canceled, timeout, closed or error. A conflict means that
	// another service changed the roster first, so the change is retried.
	StoreCall(operation, result string, took time.Duration)
	// LeasesEnded reports entries that were dropped because their leases ended.
	LeasesEnded(entries int)
	// Swept reports the number of peers in each group after a sweep, the periodic removal of
	// expired leases. That is about once a second, unless the store fails.
	Swept(sizes map[string]int)
	// LimitHit reports a call that was rejected because of max-groups.
	LimitHit(limit string)
}

// limitGroups is the name of the setting for how many groups a store holds.
const limitGroups = "max-groups"

// noMeter is the default.
type noMeter struct{}

func (noMeter) StoreCall(string, string, time.Duration) {}
func (noMeter) LeasesEnded(int)                         {}
func (noMeter) Swept(map[string]int)                    {}
func (noMeter) LimitHit(string)                         {}

// callStore calls the store for at most callTimeout, and measures the call.
func (s *Service) callStore(ctx context.Context, operation string, do func(context.Context) error) error {
	return callWithTimeout(ctx, callTimeout, func(ctx context.Context) error {
		began := time.Now()
		err := do(ctx)
		s.meter.StoreCall(operation, resultOf(err), time.Since(began))
		return err
	})
}

func resultOf(err error) string {
	switch {
	case err == nil:
		return "ok"
	case errors.Is(err, ErrConflict):
		return "conflict"
	case errors.Is(err, ErrTooManyGroups):
		return "too_many_groups"
	case errors.Is(err, context.Canceled):
		return "canceled"
	case errors.Is(err, context.DeadlineExceeded):
		return "timeout"
	case errors.Is(err, ErrClosed):
		return "closed"
	}
	return "error"
}
