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

// These limits apply to the traced events about messages of all peers together. See Options.NeedsTrace.
const (
	KeepMessages     = 250_000
	keepMessageBytes = 64 << 20
)

// messageTrace is the state of message tracing.
type messageTrace struct {
	own          record.OwnMessages
	count, bytes int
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

// TraceMessage records a traced event about a message of a running peer that does not attach.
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

// flushOmittedCount brings the record's count of traced events without room up to date. The caller holds the lock.
func (c *Crew) flushOmittedCount() {
	if m := &c.messages; m.leftOut > 0 {
		c.opt.Book.Write(record.Change{LeftOut: map[string]uint64{record.MessageEvents: m.leftOut}})
		m.leftOut, m.written = 0, c.Now()
	}
}
