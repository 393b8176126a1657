package sleep

import (
	"context"
	"time"
)

// Backoff returns how long to wait before polling a condition again. calm is how long the condition
// has not changed, and usual is the shortest interval. The result is a fiftieth of calm, so polling
// slows down while nothing happens. It shrinks again near the deadline of ctx, so that a change
// just before the deadline is not missed.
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
