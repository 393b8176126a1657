package rule

import (
	"context"
	"sync"
	"time"

	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/lib/sleep"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/expect"
)

// pollBackoff slows down polling while nothing happens. A waiting step normally polls every
// samplePause. If its line says "every D", the pause grows to D during a quiet time, in
// which there is no step, fault, application event or changed answer. It is safe for concurrent
// use.
type pollBackoff struct {
	mu    sync.Mutex
	since time.Time     // guarded by mu; the start of the quiet time
	wake  chan struct{} // guarded by mu; closed by reset; nil unless a step has backed off
}

// reset returns to fast polling, and wakes the steps that have backed off.
func (l *pollBackoff) reset() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.wake != nil {
		close(l.wake)
	}
	l.since, l.wake = time.Now(), nil
}

// resetIfChanged resets the backoff if a peer's answer has changed. All errors count as the same
// answer, because their texts often contain a port or a time.
func (l *pollBackoff) resetIfChanged(before, got expect.Sample) {
	same := before.Presence == got.Presence && before.Life == got.Life && before.True == got.True &&
		before.Value == got.Value && (before.Seen == got.Seen || !hasAnswered(got))
	if !same {
		l.reset()
	}
}

// extraPause returns how much longer than samplePause a step may pause. A reset closes the channel,
// which must end the pause early.
func (l *pollBackoff) extraPause(ctx context.Context, every time.Duration) (extra time.Duration, ended <-chan struct{}) {
	l.mu.Lock()
	defer l.mu.Unlock()
	extra = sleep.Slowed(ctx, samplePause, every, time.Since(l.since)) - samplePause
	if extra == 0 {
		return 0, nil
	}
	if l.wake == nil {
		l.wake = make(chan struct{})
	}
	return extra, l.wake
}

// isNews reports whether an event is a fault or comes from app.Emit. Such events often accompany a
// change of state.
func isNews(e record.Event) bool {
	emitted := e.GetCustom() != nil && !event.FromLine(e.Event) // not log lines: many servers log each poll
	return emitted || e.GetFault() != nil
}
