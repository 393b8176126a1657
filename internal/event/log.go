// Package event is the log of everything that happens at a node. Its readers are the console, the
// WatchEvents RPC, the expectations of suites, and reports. A slow reader never blocks the node.
// Instead, the reader misses events, and learns how many.
package event

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

// Keep is how many events a log keeps for late or slow readers.
const Keep = 65536

// keepBytes limits the total encoded size of the kept events. It allows 512 bytes for each of Keep
// events. Most events are much smaller.
const keepBytes = 32 << 20

// Log is the event log of one node. It keeps the newest events.
type Log struct {
	node  string
	keep  int
	now   func() time.Time
	start time.Time
	skew  atomic.Int64 // nanoseconds that are added to the wall time of events

	// tracing says whether events about single messages are collected in trace, apart from the log.
	tracing atomic.Bool

	mu     sync.Mutex
	events []*eventv1.Event // guarded by mu; the newest last
	last   uint64           // guarded by mu; seq of the newest event
	bytes  int              // guarded by mu; the size of events
	more   chan struct{}    // guarded by mu; closed and replaced at each event
	trace  traceBuffer      // guarded by mu
}

// New returns an empty log for the named node. It keeps the newest events, up to keep.
func New(node string, keep int) *Log {
	return &Log{node: node, keep: keep, now: time.Now, start: time.Now(), more: make(chan struct{})}
}

// SetClock replaces time.Now. Call it before the first event.
func (l *Log) SetClock(now func() time.Time) { l.now, l.start = now, now() }

// Emit adds an event. The log fills in seq, node and times, and owns e from then on.
func (l *Log) Emit(e *eventv1.Event) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.last++
	e.Seq = l.last
	l.stamp(e)
	l.events = append(l.events, e)
	l.bytes += proto.Size(e)
	for len(l.events) > 1 && (l.bytes > keepBytes || len(l.events) > l.keep) {
		l.bytes -= proto.Size(l.events[0])
		l.events[0] = nil // free its memory now
		l.events = l.events[1:]
	}
	l.wake()
}

// stamp fills in node and times. The caller holds the lock, so that seqs and times have the same order.
func (l *Log) stamp(e *eventv1.Event) {
	now := l.now()
	e.Node = l.node
	e.Time = timestamppb.New(now.Add(time.Duration(l.skew.Load())))
	e.MonoNs = int64(now.Sub(l.start))
}

// wake wakes the readers. The caller holds the lock.
func (l *Log) wake() {
	close(l.more)
	l.more = make(chan struct{})
}

// Skew simulates a wrong clock. It shifts the times of new events by d, but not their MonoNs.
func (l *Log) Skew(d time.Duration) { l.skew.Store(int64(d)) }

// Last returns the seq of the newest event, or 0 if the log is empty.
func (l *Log) Last() uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.last
}

// Reader reads a log in order. It is not safe for concurrent use and needs no closing.
type Reader struct {
	log  *Log
	next uint64
}

// Read returns a reader for the events with a seq larger than after. Read(0) begins with the oldest
// kept event. (The call of max guards against an overflow of after+1.)
func (l *Log) Read(after uint64) *Reader { return &Reader{log: l, next: max(after, after+1)} }

// Try returns the next event, or nil if it has not been logged yet. missed counts the events before
// it that the log no longer keeps. The event is shared: do not change it.
func (r *Reader) Try() (e *eventv1.Event, missed uint64) {
	e, missed, _ = r.try()
	return e, missed
}

// Next is like Try, but waits for an event or the end of ctx.
func (r *Reader) Next(ctx context.Context) (e *eventv1.Event, missed uint64, err error) {
	for {
		e, missed, more := r.try()
		if e != nil {
			return e, missed, nil
		}
		select {
		case <-more:
		case <-ctx.Done():
			return nil, 0, ctx.Err()
		}
	}
}

func (r *Reader) try() (e *eventv1.Event, missed uint64, more <-chan struct{}) {
	l := r.log
	l.mu.Lock()
	defer l.mu.Unlock()
	e, missed = r.advance()
	return e, missed, l.more
}

// advance is Try for a caller that holds the lock.
func (r *Reader) advance() (e *eventv1.Event, missed uint64) {
	l := r.log
	if r.next > l.last {
		return nil, 0
	}
	oldest := l.last + 1 - uint64(len(l.events))
	if r.next < oldest {
		missed = oldest - r.next
		r.next = oldest
	}
	e = l.events[r.next-oldest]
	r.next++
	return e, missed
}
