package report

import (
	"context"
	"net/http"
	"sync"
	"sync/atomic"
	"time"
)

// Limits of the stream to a page.
const (
	// heartbeat is the maximum time without a message. Proxies and browsers wait longer.
	heartbeat = 15 * time.Second
	// batchDelay is how long events are collected, so that many events at once become one message.
	batchDelay = 100 * time.Millisecond
	// writeTimeout is how long sending a message may take. Slower readers must reconnect.
	writeTimeout = 10 * time.Second
	// maxReaders is the maximum number of browsers that can follow a page.
	maxReaders = 64
)

// changeFeed wakes the readers of a page after a change. Its mutex also guards the content of the page.
type changeFeed struct {
	mu      sync.Mutex
	change  chan struct{} // guarded by mu; closed and replaced after each change
	readers atomic.Int32
	ctx     context.Context
	close   context.CancelFunc // ends all streams
}

func newFeed(ctx context.Context) *changeFeed {
	ctx, end := context.WithCancel(ctx)
	return &changeFeed{change: make(chan struct{}), ctx: ctx, close: end}
}

// changed wakes the readers. The caller holds mu.
func (f *changeFeed) changed() {
	close(f.change)
	f.change = make(chan struct{})
}

// next returns a channel that is closed at the next change.
func (f *changeFeed) next() <-chan struct{} {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.change
}

// serve streams server-sent events to one browser. It calls sendUpdates at once and after each
// change, until that returns false.
func (f *changeFeed) serve(w http.ResponseWriter, r *http.Request, sendUpdates func(sseStream) bool) {
	defer f.readers.Add(-1)
	if f.readers.Add(1) > maxReaders {
		http.Error(w, "too many browsers are connected", http.StatusServiceUnavailable)
		return
	}
	w.Header().Set("Content-Type", "text/event-stream")
	s := sseStream{w, http.NewResponseController(w)}
	_ = s.ctl.SetReadDeadline(time.Time{}) // otherwise the server's read timeout would end the stream
	if r.Method == http.MethodHead || !s.send("retry: 1000\n\n") {
		return
	}
	for {
		change := f.next() // before sending, so that no change is missed
		if !sendUpdates(s) || !s.wait(r.Context(), change, f.ctx.Done()) {
			return
		}
	}
}

// sseStream writes server-sent events to one browser.
type sseStream struct {
	w   http.ResponseWriter
	ctl *http.ResponseController
}

func (s sseStream) send(text string) bool {
	_ = s.ctl.SetWriteDeadline(time.Now().Add(writeTimeout)) // some writers in tests do not support deadlines
	_, err := s.w.Write([]byte(text))
	return err == nil && s.ctl.Flush() == nil
}

// resync tells the browser to reload the page. If that fails, the browser reconnects.
func (s sseStream) resync() { s.send("event: resync\ndata: {}\n\n") }

// wait waits for a change, and then a little longer to collect more changes. In the meantime it
// sends heartbeats. It returns false if the stream has ended.
func (s sseStream) wait(ctx context.Context, change, closed <-chan struct{}) bool {
	for {
		select {
		case <-ctx.Done():
			return false
		case <-closed:
			return false
		case <-change:
			time.Sleep(batchDelay)
			return true
		case <-time.After(heartbeat):
			if !s.send(": nothing new\n\n") {
				return false
			}
		}
	}
}
