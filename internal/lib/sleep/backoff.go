package sleep

import (
	"context"
	"time"
)

// Backoff returns the pause between two questions of a wait in which nothing has changed for the time calm.
// That is a fiftieth of calm, but no less than usual. Pauses shrink again before the deadline of ctx, so that
// the wait sees its end as well as its beginning.
func Backoff(ctx context.Context, usual, calm time.Duration) time.Duration {
	pause := calm / 50
	if end, ok := ctx.Deadline(); ok {
		pause = min(pause, time.Until(end)/10)
	}
	return max(usual, pause)
}
