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
	if end, ok := Deadline(ctx); ok {
		pause = min(pause, time.Until(end)/10)
	}
	return max(usual, pause)
}

// Slowed is like Backoff, but slows down sooner. Once nothing has changed for the duration slow, or
// for 5 s, the interval doubles with each poll, up to slow. If slow is 0, it is always usual.
func Slowed(ctx context.Context, usual, slow, calm time.Duration) time.Duration {
	const alert = 5 * time.Second // one change often leads to others
	if calm < min(slow, alert) {
		return usual
	}
	return Backoff(ctx, usual, backoffDivisor*min(calm, slow))
}

const backoffDivisor = 50
