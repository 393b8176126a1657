package peer

import (
	"hash/crc64"
	"strconv"
	"strings"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/event"
	appv1 "peerlab.example/peerlab/proto/peerlab/app/v1"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

// If the coordinator of a test asks for it, a peer traces the messages of its applications: it
// records an event when one is sent, received or dropped. Sender and receiver give a message the
// same ID, so that reports can match the two ends. While tracing is off, the functions that
// describe a message return nil, and those that trace one do nothing with nil.

// tracing reports whether to trace this application. An app.MessageLogger logs its messages itself.
func (h *host) tracing() bool {
	if !h.peer.deps.Events.Tracing() {
		return false
	}
	_, own := h.app.(app.MessageLogger)
	return !own
}

func (h *host) describe(via, from, to string, payload []byte) *eventv1.Message {
	return &eventv1.Message{
		App: h.app.Name(), Via: via, From: from, To: strings.ToValidUTF8(to, "\ufffd"),
		Text: event.View(payload), Size: uint32(len(payload)), //nolint:gosec // at most app.MaxSend
	}
}

// describeQueued describes a message of Send or Post.
func (h *host) describeQueued(from, to app.Member, epoch uint64, queued *appv1.Message) *eventv1.Message {
	if !h.tracing() {
		return nil
	}
	m := h.describe(event.ViaSend, from.Name, to.Name, queued.GetPayload())
	m.Id, m.Seq = from.ID+h.startSuffix(epoch)+"/"+strconv.FormatUint(queued.GetSeq(), 10), queued.GetSeq()
	return m
}

// startSuffix returns the part of a message's ID that differs after a restart of its sender. Only
// peers without membership need it, since their own IDs may stay the same. epoch is a number that
// is new for each process. It also authenticates the sender, so only half of it is revealed.
func (h *host) startSuffix(epoch uint64) string {
	if h.peer.hasMembership() {
		return ""
	}
	return "/" + strconv.FormatUint(epoch>>32, 36)
}

// describeBroadcast describes a broadcast. Broadcasts are numbered separately from Send and Post.
func (h *host) describeBroadcast(from app.Member, to string, seq uint64, payload []byte) *eventv1.Message {
	if !h.tracing() {
		return nil
	}
	m := h.describe(event.ViaBroadcast, from.Name, to, payload)
	m.Id, m.Seq = from.ID+"/all/"+strconv.FormatUint(seq, 10), seq
	return m
}

// describePacket describes a packet. Packets carry no sequence number, so the ID is a checksum that
// both ends can compute. traceSent appends a number to the sender's ID, to tell equal packets
// apart. The code that reads the recorded run later works out that number for the receiver.
func (h *host) describePacket(from, to app.Member, service string, payload []byte) *eventv1.Message {
	if !h.tracing() || h.peer.deps.Events.DiscardsTrace() {
		return nil
	}
	m, table := h.describe(event.ViaPacket, from.Name, to.Name, payload), crc64.MakeTable(crc64.ECMA)
	sum := crc64.Checksum([]byte(from.ID+to.ID+m.GetApp()+" "+service+" "), table)
	m.Id = strconv.FormatUint(crc64.Update(sum, table, payload), 36)
	if service == callService {
		if p, ok := parseCallPacket(payload); ok { // the timeline writes the text on the arrow
			m.Text = event.View([]byte(p.name)) + " " + p.kind + " " + event.View(p.body)
		}
	}
	return m
}

// traceSent traces a message for one member.
func (h *host) traceSent(m *eventv1.Message) {
	if m == nil {
		return
	}
	if m.GetVia() == event.ViaPacket {
		m.Seq = h.packets.Add(1)
		m.Id += h.startSuffix(h.peer.startNumber) + "/" + strconv.FormatUint(m.GetSeq(), 10)
	}
	m.Receivers = []string{m.GetTo()}
	h.peer.deps.Events.Trace(&eventv1.Event{What: &eventv1.Event_Sent{Sent: m}})
}

// traceBroadcast traces a broadcast of this peer.
func (h *host) traceBroadcast(seq uint64, payload []byte) {
	m := h.describeBroadcast(h.Self(), "", seq, payload)
	if m == nil {
		return
	}
	for _, to := range h.peer.Members() {
		if !to.Self && to.Live() && to.Runs(m.GetApp()) {
			m.Receivers = append(m.Receivers, to.Name)
		}
	}
	h.peer.deps.Events.Trace(&eventv1.Event{What: &eventv1.Event_Sent{Sent: m}})
}

func (h *host) traceReceived(m *eventv1.Message) {
	if m != nil {
		h.peer.deps.Events.Trace(&eventv1.Event{What: &eventv1.Event_Message{Message: m}})
	}
}

// notByFault tells traceDropped that no injected fault caused a loss.
const notByFault = ""

// traceDropped traces the loss of a message. fault is the rule that dropped it, or notByFault. It
// copies m, which may already belong to an event "sent".
func (h *host) traceDropped(m *eventv1.Message, reason, fault string) {
	if m == nil {
		return
	}
	h.peer.deps.Events.Trace(&eventv1.Event{What: &eventv1.Event_Dropped{Dropped: &eventv1.Message{
		App: m.GetApp(), Via: m.GetVia(), Id: m.GetId(), Seq: m.GetSeq(), From: m.GetFrom(), To: m.GetTo(),
		Text: m.GetText(), Size: m.GetSize(), Reason: strings.ToValidUTF8(reason, "\ufffd"), Fault: fault,
	}}})
}
