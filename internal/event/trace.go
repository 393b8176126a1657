package event

import (
	"encoding/hex"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

// This file traces messages. When the coordinator of a test asks for it, a peer records an event
// for each message that it sends, receives or drops. These "traced" events are kept apart from the
// "logged" events of the Log: they have no sequence number (seq), and ordinary readers never see
// them. Reader.Take merges both kinds, in order, for the coordinator.

// These are the values of Message.via, which says how a message was sent.
const (
	ViaSend      = "send" // also Post
	ViaBroadcast = "broadcast"
	ViaPacket    = "packet"
	ViaNode      = "node"
)

// TraceHeader is the gRPC header with which a coordinator asks a peer to trace its messages.
const TraceHeader = "peerlab-trace-messages"

const (
	// maxTraced is how many events a log traces in total. Further ones are only counted.
	maxTraced = 100_000
	// batchWait is how long events about packets wait for others, so that they travel together.
	batchWait = 100 * time.Millisecond
	// flushWindow is the time after a logged event in which events about packets are sent at once,
	// without batchWait. The logged event may trigger a fault that kills the peer, and events that
	// still waited would then be lost.
	flushWindow = time.Millisecond
	// viewBytes limits the view of a message's content.
	viewBytes = 160
)

// MessageOf returns the body of an event "sent", "message" or "dropped", and nil for other kinds.
func MessageOf(e *eventv1.Event) *eventv1.Message {
	switch what := e.GetWhat().(type) {
	case *eventv1.Event_Sent:
		return what.Sent
	case *eventv1.Event_Message:
		return what.Message
	case *eventv1.Event_Dropped:
		return what.Dropped
	}
	return nil
}

// TracedVia returns how the message of a traced event was sent, such as ViaPacket. For a logged
// event, it returns "".
func TracedVia(e *eventv1.Event) string {
	if e.GetSeq() != 0 {
		return ""
	}
	return MessageOf(e).GetVia()
}

// View returns the beginning of a message's content: as text if it is printable, and otherwise in hex.
func View(content []byte) string {
	n := min(len(content), viewBytes)
	// Do not cut through a character: go back to its first byte.
	for n < len(content) && n > viewBytes-utf8.UTFMax && !utf8.RuneStart(content[n]) {
		n--
	}
	view := string(content[:n])
	binary := func(r rune) bool { return !unicode.IsPrint(r) && r != '\n' && r != '\t' }
	if !utf8.ValidString(view) || strings.ContainsFunc(view, binary) {
		n = min(n, viewBytes/4)
		view = "0x" + hex.EncodeToString(content[:n])
	}
	if n < len(content) {
		view += "…"
	}
	return view
}

// traceBuffer has the events about messages until a coordinator gets them. They are not part of the
// log.
type traceBuffer struct {
	take     func(*eventv1.Event) // if set, gets each event at once, and none is kept
	discards bool                 // whether take ignores all events
	waiting  []tracedEvent        // events that Reader.Take has not returned yet
	count    int                  // all events so far
	leftOut  uint64               // events beyond maxTraced since the last Reader.Take
	timer    *time.Timer          // ends batchWait; nil if it does not run
}

type tracedEvent struct {
	event *eventv1.Event
	after uint64 // the seq of the log's newest event at that time
}

// StartTracing makes Trace keep events.
func (l *Log) StartTracing() { l.tracing.Store(true) }

// TraceTo makes Trace pass events to a function instead of keeping them. Call it before the log is used.
// discards tells whether take ignores all events.
func (l *Log) TraceTo(take func(*eventv1.Event), discards bool) {
	l.trace.take, l.trace.discards = take, discards
	l.StartTracing()
}

// DiscardsTrace reports whether traced events are thrown away, so that callers need not build them.
// Callers must still take the same locks as with tracing, because each lock affects the order of
// goroutines in a deterministic run.
func (l *Log) DiscardsTrace() bool { return l.trace.discards }

// StopTracing makes Trace ignore further events.
func (l *Log) StopTracing() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.trace.timer != nil {
		l.trace.timer.Stop()
	}
	l.trace.timer = nil
	l.tracing.Store(false)
}

// Tracing reports whether Trace keeps events.
func (l *Log) Tracing() bool { return l.tracing.Load() }

// Trace keeps an event about a message for Reader.Take. Other readers never see it.
func (l *Log) Trace(e *eventv1.Event) {
	if l.trace.take != nil {
		l.stamp(e)
		l.trace.take(e)
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.Tracing() {
		return
	}
	t, urgent := &l.trace, false
	t.count++
	if t.count > maxTraced {
		t.leftOut++
	} else {
		l.stamp(e)
		t.waiting = append(t.waiting, tracedEvent{e, l.last})
		urgent = TracedVia(e) != ViaPacket || l.inFlushWindow(e)
	}
	if urgent {
		l.wake()
	} else if t.timer == nil {
		t.timer = time.AfterFunc(batchWait, func() {
			l.mu.Lock()
			defer l.mu.Unlock()
			t.timer = nil
			l.wake()
		})
	}
}

// inFlushWindow reports whether e comes less than flushWindow after the newest logged event. The
// caller holds the lock.
func (l *Log) inFlushWindow(e *eventv1.Event) bool {
	if len(l.events) == 0 {
		return false
	}
	newest := l.events[len(l.events)-1]
	return e.GetMonoNs()-newest.GetMonoNs() < int64(flushWindow)
}

// Batch is the result of Reader.Take.
type Batch struct {
	Events []*eventv1.Event
	// Missed counts events that the log no longer keeps, and LeftOut those that Trace had no room for.
	Missed, LeftOut uint64
	// More is closed when new events are ready. After an empty batch, wait for it before the next
	// Take.
	More <-chan struct{}
}

// Take returns up to most events, both logged and traced, in their order. It does not wait. Only one
// reader of a log may use it.
func (r *Reader) Take(most int) (b Batch) {
	l := r.log
	l.mu.Lock()
	defer l.mu.Unlock()
	t := &l.trace
	b.More, b.LeftOut = l.more, t.leftOut
	t.leftOut = 0
	for len(b.Events) < most {
		// A traced event is due once the reader has passed the logged event before it.
		if len(t.waiting) > 0 && t.waiting[0].after < r.next {
			b.Events = append(b.Events, t.waiting[0].event)
			t.waiting[0] = tracedEvent{} // free its memory now
			t.waiting = t.waiting[1:]
			continue
		}
		e, missed := r.advance()
		if e == nil {
			break
		}
		b.Events, b.Missed = append(b.Events, e), b.Missed+missed
	}
	return b
}
