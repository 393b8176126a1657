package crew

import (
	"time"

	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/record"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

// With Options.Trace, each message that a peer sends or receives becomes an event, called a traced
// event. There can be millions, so they have their own limits, and those beyond are only counted.
// "The lock" is Crew.mu.

// These limits apply to the traced events of all peers together. If the suite checks such events,
// the limits grow with the number of peers.
const (
	KeepMessages     = 250_000
	keepMessageBytes = 64 << 20
)

// messageTrace is the state of message tracing.
type messageTrace struct {
	own          record.OwnMessages // detects messages that the program has already reported itself
	count, bytes int                // of the stored traced events
	// leftOut counts the dropped events that the record does not know about yet. written is when
	// the record was last updated.
	leftOut uint64
	written time.Duration
}

// header returns the header of a peer's stream. It tells the peer whether to trace its messages.
func (c *Crew) header() metadata.MD {
	if !c.opt.Trace {
		return nil
	}
	return metadata.Pairs(event.TraceHeader, "1")
}

// TraceMessage records a traced event for a running peer that has no gRPC stream on which it could
// send events itself.
func (c *Crew) TraceMessage(name string, e *eventv1.Event) {
	if !c.opt.Trace {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if p := c.peers[name]; p != nil && p.instance != nil && !isClosed(p.instance.ended) {
		e.Time = timestamppb.Now()
		c.storeMessage(p.instance, e)
	}
}

// storeMessage stores a traced event about a message, if there is room. The caller holds the lock.
func (c *Crew) storeMessage(i *instance, e *eventv1.Event) {
	m, scale := &c.messages, 1
	if c.opt.NeedsTrace {
		scale = c.scale
	}
	switch {
	case m.own.Repeats(e):
	case m.count >= KeepMessages*scale || m.bytes/scale >= keepMessageBytes:
		c.offerToRetainers(i, e)
		c.countOmittedMessages(i.peer, 1)
	default:
		m.count, m.bytes = m.count+1, m.bytes+proto.Size(e)
		i.peer.traced++
		e.Node = i.peer.Name
		c.appendEvent(i, e)
	}
}

// countOmittedMessages counts traced events that are not stored. The caller holds the lock.
func (c *Crew) countOmittedMessages(p *peer, n uint64) {
	p.LeftOut += n
	c.messages.leftOut += n
	if c.messages.written == 0 || c.Now() > c.messages.written+time.Second { // there may be millions
		c.flushOmittedCount()
	}
	c.notify(p, nil)
}

// flushOmittedCount adds the newly dropped traced events to the count in the record. The caller
// holds the lock.
func (c *Crew) flushOmittedCount() {
	if m := &c.messages; m.leftOut > 0 {
		c.opt.Book.Write(record.Change{LeftOut: map[string]uint64{record.MessageEvents: m.leftOut}})
		m.leftOut, m.written = 0, c.Now()
	}
}
