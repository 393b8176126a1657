// Package sleep waits like time.Sleep, but no longer than a context. It also repeats work with
// pauses.
package sleep

import (
	"context"
	"time"
)

// For waits for d. If ctx ends earlier, it returns the reason.
func For(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}
