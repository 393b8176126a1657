package peer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"peerlab.example/peerlab/app"
	appv1 "peerlab.example/peerlab/proto/peerlab/app/v1"
)

// This file implements Post and Send, with which an application sends a message to one member. Both
// put it into that member's outbox, a queue whose goroutine delivers it. Send then waits for the
// acknowledgement, and Post does not. A host is the part of a peer that runs one application.

const (
	// maxQueued and maxQueuedBytes limit the messages that wait for one member. Post and Send
	// reject more with app.ErrFull.
	maxQueued      = 4096
	maxQueuedBytes = 4 << 20
	// sendTimeout is how long Send waits if its context has no deadline.
	sendTimeout = 10 * time.Second
	// flushWait is how long messages may take to arrive after their application has stopped.
	flushWait = 2 * time.Second
)

// post queues a message in the outbox for its receiver.
func (h *host) post(to app.Member, msg *queuedMessage) (_ *outbox, err error) {
	defer func() { err = sendError(to, err) }()
	size := len(msg.GetPayload())
	if size > app.MaxSend {
		return nil, fmt.Errorf("the message has %d bytes; the limit is %d", size, app.MaxSend)
	}
	// self and epoch are needed only to give the message an ID in a trace. Without membership, a
	// peer's ID stays the same after a restart, so the epoch, a number that is new in each process,
	// tells the starts apart.
	var self app.Member
	var epoch uint64
	if h.tracing() {
		known, _ := h.peer.directory().Member(to.ID) // the caller may have given only the ID
		self, to.Name = h.Self(), cmp.Or(known.Name, to.Name)
		if !h.peer.hasMembership() {
			epoch = h.peer.epoch(self.ID, to.ID)
		}
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	o, err := h.outbox(to)
	switch {
	case err != nil:
		return nil, err
	case len(o.queue) >= maxQueued:
		return nil, fmt.Errorf("%w: %d messages wait", app.ErrFull, len(o.queue))
	case o.bytes+size > maxQueuedBytes:
		return nil, fmt.Errorf("%w: %d bytes wait", app.ErrFull, o.bytes)
	}
	h.lastSeq++
	msg.Seq = h.lastSeq
	msg.traced = h.describeQueued(self, to, epoch, msg.Message)
	h.traceSent(msg.traced)
	o.queue = append(o.queue, msg)
	o.bytes += size
	signal(o.wake)
	return o, nil
}

// outbox returns the outbox for a member, and starts one if there is none. The caller holds mu.
func (h *host) outbox(to app.Member) (*outbox, error) {
	if h.open == nil { // the application is stopped
		return nil, app.ErrNotStarted
	}
	o := h.outboxes[to.ID]
	if o == nil {
		m, err := h.peer.liveMember(to.ID)
		if err != nil {
			return nil, err
		}
		o = &outbox{host: h, to: to.ID, wake: make(chan struct{}, 1)}
		o.connErr = fmt.Errorf("%w: %s does not respond", errNotYet, m.RPCAddr) // until the first connection succeeds
		o.ctx, o.giveUp = context.WithCancelCause(context.Background())
		o.handshakeDone, o.endHandshake = context.WithCancel(context.Background())
		h.outboxes[to.ID] = o
		h.outboxWorkers.Go(o.run)
	}
	return o, nil
}

func (h *host) Post(to app.Member, payload []byte, done func(error)) error {
	msg := &queuedMessage{Message: &appv1.Message{Payload: payload}}
	if done != nil {
		msg.done = func(err error) { h.callRecovering("the function given to Post", func() { done(err) }) }
	}
	_, err := h.post(to, msg)
	return err
}

func (h *host) Send(ctx context.Context, to app.Member, payload []byte) error {
	ctx, cancel := withDefaultTimeout(ctx, sendTimeout)
	defer cancel()
	received := make(chan error, 1)
	msg := &queuedMessage{Message: &appv1.Message{Payload: payload}, done: func(err error) { received <- err }}
	o, err := h.post(to, msg)
	if err != nil {
		return err
	}
	select {
	case err = <-received:
	case <-ctx.Done():
		o.remove(func(other *queuedMessage) bool { return other == msg }) // the member may already have received it
		err = fmt.Errorf("%s: %w", o.explainTimeout(), ctx.Err())
		h.traceDropped(msg.traced, err.Error(), notByFault)
	}
	return sendError(to, err)
}

// explainTimeout says why the member may not have answered yet.
func (o *outbox) explainTimeout() string {
	m, _ := o.peer.directory().Member(o.to)
	o.host.mu.Lock()
	defer o.host.mu.Unlock()
	switch {
	case m.State == app.Suspect:
		return "no answer: the member is suspect, so it may be frozen, overloaded or cut off"
	case o.connErr != nil:
		return o.connErr.Error()
	case !o.peer.hasMembership():
		return "no answer: the member may be gone, cut off or slow"
	}
	return "no answer: the member is connected and alive, so its application may be slow"
}

// flush waits up to flushWait until all messages have arrived, and gives up the rest.
func (h *host) flush(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, flushWait)
	defer cancel()
	if h.peer.ctx.Err() != nil {
		cancel() // the peer is not leaving gracefully
	}
	defer context.AfterFunc(ctx, func() {
		h.mu.Lock()
		defer h.mu.Unlock()
		for _, o := range h.outboxes {
			o.giveUp(errors.New("no answer before the application stopped"))
		}
	})()
	h.outboxWorkers.Wait()
}

// memberGone gives up the messages for and from a member that has left or was lost. If it comes
// back, it gets a new outbox and a new inbox.
func (h *host) memberGone(m app.Member) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.senders[m.ID].closeInbox() // does nothing if there is no entry
	if o := h.outboxes[m.ID]; o != nil {
		delete(h.outboxes, m.ID)
		o.giveUp(fmt.Errorf("%w: %s", app.ErrGone, m.State))
	}
}

// withDefaultTimeout adds a deadline to a context without one.
func withDefaultTimeout(ctx context.Context, most time.Duration) (context.Context, context.CancelFunc) {
	if _, ok := ctx.Deadline(); ok {
		return context.WithCancel(ctx)
	}
	return context.WithTimeout(ctx, most)
}

func sendError(to app.Member, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("send to %s: %w", cmp.Or(to.Name, to.ID), err)
}
