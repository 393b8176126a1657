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

// pollBackoff is the time since the latest step, news or changed answer. Waits with "every" ask less often in it.
// It is safe for concurrent use.
type pollBackoff struct {
	mu    sync.Mutex
	since time.Time     // guarded by mu
	wake  chan struct{} // guarded by mu; nil unless a wait rests
}

// reset begins a new lull, and wakes the waits that rest.
func (l *pollBackoff) reset() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.wake != nil {
		close(l.wake)
	}
	l.since, l.wake = time.Now(), nil
}

// resetIfChanged ends the lull if a peer's answer has changed. All errors count as one answer, because their texts often
// have a port or a time.
func (l *pollBackoff) resetIfChanged(before, got expect.Sample) {
	same := before.Presence == got.Presence && before.Life == got.Life && before.True == got.True &&
		before.Value == got.Value && (before.Seen == got.Seen || !hasAnswered(got))
	if !same {
		l.reset()
	}
}

// extraPause returns how much longer than samplePause a wait may pause, unless ended is closed before.
func (l *pollBackoff) extraPause(ctx context.Context, every time.Duration) (extra time.Duration, ended <-chan struct{}) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if extra = sleep.Slowed(ctx, samplePause, every, time.Since(l.since)) - samplePause; extra == 0 {
		return 0, nil
	}
	if l.wake == nil {
		l.wake = make(chan struct{})
	}
	return extra, l.wake
}

// isNews reports whether an event is a fault or comes from app.Emit. States often begin with those.
func isNews(e record.Event) bool {
	emitted := e.GetCustom() != nil && !event.FromLine(e.Event) // many servers log each question as an event
	return emitted || e.GetFault() != nil
}
