package record

import (
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"peerlab.example/peerlab/internal/event"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

// A run has two sources of events about messages. A peer traces the messages and packets of its
// applications, and an application may also log its own. This file removes the duplicates, and
// matches each packet's arrival with its sending.

// MessageEvents is the key in Run.LeftOut for traced events about messages.
const MessageEvents = "events about messages"

// OwnMessages is the set of applications that log their own messages. Tracing would record those
// messages a second time.
type OwnMessages map[string]bool

// Take adds the application of e to the set, if e is an untraced event about a message that was
// sent or received. A dropped message does not count.
func (o OwnMessages) Take(e *eventv1.Event) {
	if m := event.MessageOf(e); m != nil && m.GetVia() == "" && e.GetDropped() == nil {
		o[m.GetApp()] = true
	}
}

// Repeats reports whether e is a traced event that duplicates one which its application logs
// itself. If the set has an application without a name, that is true for all traced events.
func (o OwnMessages) Repeats(e *eventv1.Event) bool {
	return event.TracedVia(e) != "" && (o[event.MessageOf(e).GetApp()] || o[""])
}

// withoutRepeats removes the traced events of applications that log their messages themselves.
func withoutRepeats(events []Event) []Event {
	own := OwnMessages{}
	for _, e := range events {
		own.Take(e.Event)
	}
	return slices.DeleteFunc(events, func(e Event) bool { return own.Repeats(e.Event) })
}

// identicalPackets are the "sent" events of packets with the same sender, receiver and content.
type identicalPackets struct {
	// sentLater has the packets that are sent after the time reached so far. inFlight has those
	// that were sent and have not arrived. arrived is the one that arrived last.
	sentLater []Event
	inFlight  []Event
	arrived   Event
}

// arrive returns the sent packet that matches an arrival. That is the newest packet in flight. If
// none is in flight, the arrival is a duplicate of the previous one.
func (p *identicalPackets) arrive(at time.Duration) *eventv1.Message {
	const skew = time.Millisecond // by the clocks of two peers, an arrival may precede its sending
	for len(p.sentLater) > 0 && p.sentLater[0].At <= at+skew {
		p.inFlight, p.sentLater = append(p.inFlight, p.sentLater[0]), p.sentLater[1:]
	}
	if n := len(p.inFlight) - 1; n >= 0 {
		p.arrived, p.inFlight = p.inFlight[n], p.inFlight[:n]
	}
	return p.arrived.GetSent()
}

// pairPackets gives the events of receivers the IDs of the packets that were sent. A sender's ID is
// CHECKSUM/NUMBER, but a receiver knows only the checksum. The events are in the order of their times.
func pairPackets(events []Event) {
	dropped, byChecksum := map[string]bool{}, map[string]*identicalPackets{}
	for _, e := range events {
		if m := e.GetDropped(); m.GetVia() == event.ViaPacket {
			dropped[m.GetId()] = true
		}
	}
	for _, e := range events {
		if m := e.GetSent(); m.GetVia() == event.ViaPacket && !dropped[m.GetId()] {
			sum, _, _ := strings.Cut(m.GetId(), "/")
			if byChecksum[sum] == nil {
				byChecksum[sum] = &identicalPackets{}
			}
			byChecksum[sum].sentLater = append(byChecksum[sum].sentLater, e)
		}
	}
	for i, e := range events {
		m := event.MessageOf(e.Event)
		// This also skips the events of senders, whose IDs are more than a checksum.
		if m.GetVia() != event.ViaPacket || byChecksum[m.GetId()] == nil {
			continue
		}
		if sent := byChecksum[m.GetId()].arrive(e.At); sent != nil {
			events[i].Event = proto.CloneOf(e.Event)
			m = event.MessageOf(events[i].Event)
			m.Id, m.Seq = sent.GetId(), sent.GetSeq()
		}
	}
}
