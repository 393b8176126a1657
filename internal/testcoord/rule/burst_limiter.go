package rule

import (
	"context"
	"time"

	"peerlab.example/peerlab/internal/lib/sleep"
)

// burstLimiter limits how often a flood of events can start a round of samples.
type burstLimiter struct {
	pause time.Duration
	spent time.Time // advances by pause with each call; calls wait while it is in the future
}

// wait returns immediately for the first newsBurst calls of a burst, and after that once per pause.
func (p *burstLimiter) wait(ctx context.Context) {
	if oldest := time.Now().Add(-newsBurst * p.pause); p.spent.Before(oldest) {
		p.spent = oldest
	}
	p.spent = p.spent.Add(p.pause)
	if left := time.Until(p.spent); left > 0 {
		_ = sleep.For(ctx, left) // the caller notices the end of ctx
	}
}
