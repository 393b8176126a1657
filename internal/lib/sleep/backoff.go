package sleep

import (
	"context"
	"time"
)

// Backoff returns the pause between two questions of a wait in which nothing has changed for the time calm.
// That is a fiftieth of calm, but no less than usual. Pauses shrink again before the deadline of ctx, so that
// the wait sees its end as well as its beginning.
func Backoff(ctx context.Context, usual, calm time.Duration) time.Duration {
	pause := calm / backoffDivisor
	if end, ok := ctx.Deadline(); ok {
		pause = min(pause, time.Until(end)/10)
	}
	return max(usual, pause)
}

// Slowed is like Backoff for a wait that has chosen its pace. Once nothing has changed for the time slow, that is
// its pause. If slow is 0, the pause is always the usual one.
func Slowed(ctx context.Context, usual, slow, calm time.Duration) time.Duration {
	if calm < slow {
		return usual
	}
	return Backoff(ctx, usual, backoffDivisor*slow)
}

const backoffDivisor = 50
