package peer

import (
	"cmp"
	"context"
	"errors"
	"io"
	"slices"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"peerlab.example/peerlab/app"
	appv1 "peerlab.example/peerlab/proto/peerlab/app/v1"
)

// This file is the receiving side of Send and Post. It passes the numbered messages of another
// member to an application, in order and at most once, and acknowledges them. The numbers are valid
// within an epoch: a secret number that identifies one process of the sender. A connection begins
// with a claim, which has both IDs and the epoch. The receiver calls the named sender back, to have
// it confirmed. An application receives one message at a time, under the lock host.turn.
//
// A busy receiver reads nothing, so a sender's connection may time out again and again. The sender
// then connects anew, and repeats all unacknowledged messages. Three rules guarantee progress:
//
//   - A new connection closes the previous one.
//   - A message that waits for host.turn keeps its place, even if its connection is closed.
//   - Repeated messages are acknowledged without waiting for host.turn.
//
// So each sender has one open connection, and at most one goroutine of a closed connection, which
// finishes a single message.

// respondAfter is how long a receiver may process messages before it acknowledges them without a
// request.
const respondAfter = 3 * askEvery

var (
	errNewEpoch = status.Error(codes.Unavailable, "the sender has begun a new epoch")
	errHungUp   = status.Error(codes.Unavailable, "the sender has a newer connection, or seems gone")
)

// senderState records what an application has received from one member. It outlives connections and
// stops of the application, so that a resent message is not received twice.
type senderState struct {
	epoch  uint64        // the latest epoch that the member confirmed
	busy   chan struct{} // holds a value while an inbox passes a request to the application
	last   uint64        // guarded by busy; the number of the latest message
	failed []uint64      // guarded by busy; messages for which Receive panicked; the sender may send them again
	inbox  *inbox        // guarded by host.mu; the latest one; nil if the member has not connected since it was gone
}

// closeInbox closes the member's connection, and abandons its message that waits for host.turn. The
// caller holds host.mu. sender may be nil.
func (sender *senderState) closeInbox() {
	if sender != nil && sender.inbox != nil {
		sender.inbox.hangUp()
		sender.inbox.giveUp()
		sender.inbox = nil
	}
}

// confirmedSender returns what was received from a member. It returns nil if the member has not
// confirmed the epoch, or has begun a newer one.
func (h *host) confirmedSender(id string, epoch uint64) *senderState {
	h.mu.Lock()
	defer h.mu.Unlock()
	if sender := h.senders[id]; sender != nil && sender.epoch == epoch {
		return sender
	}
	return nil
}

// beginEpoch starts an epoch that the member has confirmed. Several streams may begin the same one.
func (h *host) beginEpoch(id string, epoch uint64) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if sender := h.senders[id]; sender != nil && sender.epoch == epoch {
		return
	}
	for otherID, sender := range h.senders {
		if otherID == id || h.mayForget(otherID, sender) {
			sender.closeInbox()
			delete(h.senders, otherID)
		}
	}
	h.senders[id] = &senderState{epoch: epoch, busy: make(chan struct{}, 1)}
}

// maxSenders is how many senders a peer without membership remembers before it forgets those whose
// connections have ended.
const maxSenders = 256

// mayForget reports whether the state of a sender can be dropped, because the sender will never
// resend a message that the application has already received. The caller holds mu.
func (h *host) mayForget(id string, sender *senderState) bool {
	if !h.peer.hasMembership() { // in this mode, senders do not resend after a broken connection
		return len(h.senders) > maxSenders && sender.inbox != nil && sender.inbox.connected.Err() != nil
	}
	_, known := h.peer.directory().Member(id)
	return !known
}

// inbox passes the messages of one connection or gRPC stream to the application.
type inbox struct {
	host   *host
	stream receiveStream
	claim  *appv1.ConfirmRequest
	sender *senderState

	connected  context.Context    // ends when the connection must be closed
	hangUp     context.CancelFunc // ends connected
	senderLive context.Context    // ends when the sender is gone; its inboxes share it
	giveUp     context.CancelFunc // ends senderLive

	pendingAck *appv1.DeliverResponse // the acknowledgement that is being collected
	since      time.Time              // when collecting began; zero to send it before the next message
}

// openInbox replaces the inbox of a sender that has confirmed its claim. The caller must call
// hangUp.
func (h *host) openInbox(ctx context.Context, stream receiveStream, claim *appv1.ConfirmRequest) (*inbox, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	sender := h.senders[claim.GetFrom()]
	if sender == nil || sender.epoch != claim.GetEpoch() {
		return nil, errNewEpoch
	}
	in := &inbox{host: h, stream: stream, claim: claim, sender: sender, pendingAck: &appv1.DeliverResponse{}}
	in.connected, in.hangUp = context.WithCancel(ctx)
	if old := sender.inbox; old != nil {
		old.hangUp()
		in.senderLive, in.giveUp = old.senderLive, old.giveUp
	} else {
		in.senderLive, in.giveUp = context.WithCancel(context.Background())
	}
	sender.inbox = in
	return in, nil
}

// receiveAll passes a request and all further ones to the application. It responds when the sender
// asks for it, and at the end.
func (in *inbox) receiveAll(req *appv1.DeliverRequest) error {
	for {
		from, err := in.host.peer.claimedSender(in.claim)
		if err == nil && len(req.GetMessages()) > 0 {
			err = in.accept(from, req.GetMessages())
		}
		if err != nil || req.GetNow() { // the sender wants an acknowledgement at once
			err = cmp.Or(err, in.respond())
		}
		if err != nil {
			return err
		}
		req, err = in.stream.Recv()
		if errors.Is(err, io.EOF) {
			return in.respond()
		}
		if err != nil {
			return err
		}
	}
}

// accept passes messages to the application, except those that it already has. It notes in the next
// response which messages the application has received, even if it returns an error.
func (in *inbox) accept(from app.Member, batch []*appv1.Message) error {
	if err := in.host.acquire(in.connected, in.sender.busy); err != nil {
		return err
	}
	defer func() { <-in.sender.busy }()
	for _, m := range batch {
		if len(m.GetPayload()) > app.MaxSend {
			return status.Errorf(codes.InvalidArgument, "the message has %d bytes; the limit is %d", len(m.GetPayload()), app.MaxSend)
		}
		if m.GetSeq() <= in.sender.last {
			in.since = time.Time{} // the sender has missed a response
		} else if err := in.pass(from, m); err != nil {
			return err
		}
		if slices.Contains(in.sender.failed, m.GetSeq()) {
			in.pendingAck.Failed = append(in.pendingAck.Failed, m.GetSeq())
		}
		in.pendingAck.Received = m.GetSeq()
	}
	return nil
}

// pass gives a new message to the application. That may take long, so it first sends a response
// that is overdue.
func (in *inbox) pass(from app.Member, m *appv1.Message) error {
	if in.connected.Err() != nil {
		return errHungUp
	}
	// If nothing is collected yet, respond sends nothing, and only the timer restarts.
	if in.pendingAck.GetReceived() == 0 || time.Since(in.since) >= respondAfter {
		if err := in.respond(); err != nil {
			return err
		}
		in.since = time.Now()
	}
	h, sender := in.host, in.sender
	if err := h.acquire(in.senderLive, h.turn); err != nil {
		return err
	}
	defer h.releaseTurn()
	sender.last = m.GetSeq()
	h.traceReceived(h.describeQueued(from, app.Member{Name: h.peer.Name()}, in.claim.GetEpoch(), m))
	if !h.receive(from, m.GetPayload()) {
		// The sender queues at most maxQueued messages, so it cannot repeat older ones.
		sender.failed = sender.failed[max(0, len(sender.failed)-maxQueued):]
		sender.failed = append(sender.failed, sender.last)
	}
	return nil
}

// respond sends the next response, unless it is empty.
func (in *inbox) respond() error {
	if in.pendingAck.GetReceived() == 0 {
		return nil
	}
	answer := in.pendingAck
	in.pendingAck = &appv1.DeliverResponse{}
	return in.stream.Send(answer)
}
