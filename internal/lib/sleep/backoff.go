package sleep

import (
	"context"
	"time"
)

// Backoff returns the interval between two polls of a condition that has not changed for the
// duration calm. That is a fiftieth of calm, but at least usual. The interval shrinks again near
// the deadline of ctx, so that a change just before the deadline is not missed.
func Backoff(ctx context.Context, usual, calm time.Duration) time.Duration {
	pause := calm / backoffDivisor
	if end, ok := ctx.Deadline(); ok {
		pause = min(pause, time.Until(end)/10)
	}
	return max(usual, pause)
}

// Slowed is like Backoff, but with only two intervals: usual at first, and slow once nothing has
// changed for the duration slow. If slow is 0, the interval is always usual.
func Slowed(ctx context.Context, usual, slow, calm time.Duration) time.Duration {
	if calm < slow {
		return usual
	}
	return Backoff(ctx, usual, backoffDivisor*slow)
}

const backoffDivisor = 50
