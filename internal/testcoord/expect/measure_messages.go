package expect

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"peerlab.example/peerlab/internal/measure"
	"peerlab.example/peerlab/internal/record"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

// This file handles "measure NAME from sent to message". A "sent" event names its receivers, so
// peerlab knows where the message must arrive. Each send, arrival and drop becomes a measure.Mark.
// Due is AtOrigin for a round trip, which ends when the sender gets a reply, and AtOthers if the
// message must reach all other peers.

// ofMessages reports whether the measure is a duration between messages, whose receivers peerlab knows.
func (m *Measure) ofMessages() bool {
	return m.Kind == DurationMeasure && m.From.Kind == "sent" && m.To.Kind == "message"
}

// isDrop reports whether an event may tell of the loss of a measured message.
func (m *Measure) isDrop(e *eventv1.Event) bool {
	return m.ofMessages() && Event{Kind: "dropped", IgnoreTraced: m.From.IgnoreTraced}.Matches(e)
}

// messageMarks has the marks of a measure between messages.
type messageMarks struct {
	// sent has one mark for each receiver of each message. awaited is the subset for which the
	// arrival of that same message would match the measure's end event.
	sent, awaited    []measure.Mark
	arrived, dropped []measure.Mark
}

// messageMarks collects the sends, arrivals and drops of the measured messages.
func (m *Measure) messageMarks(events []record.Event) (all messageMarks) {
	// seen has each receiver and message ID, so that a duplicate does not count as another arrival.
	seen := map[[2]string]bool{}
	for _, e := range events {
		mark := func(id, remote string) measure.Mark {
			return measure.Mark{Peer: e.GetNode(), At: e.At, Life: e.Life, Text: id, Remote: remote}
		}
		if m.From.Matches(e.Event) {
			for _, name := range m.receivers(e.GetSent()) {
				start := mark(e.GetSent().GetId(), name)
				all.sent = append(all.sent, start)
				if m.Due != measure.AtOrigin && m.awaits(e.GetSent(), name) {
					all.awaited = append(all.awaited, start)
				}
			}
		}
		if id := e.GetMessage().GetId(); m.To.Matches(e.Event) && !seen[[2]string{e.GetNode(), id}] {
			seen[[2]string{e.GetNode(), id}] = id != ""
			all.arrived = append(all.arrived, mark(id, e.GetMessage().GetFrom()))
			if m.Due == measure.AtOrigin {
				all.arrived[len(all.arrived)-1].Text = "" // a reply does not have the ID of its request
			}
		}
		if m.isDrop(e.Event) {
			all.dropped = append(all.dropped, mark(e.GetDropped().GetId(), e.GetDropped().GetTo()))
		}
	}
	return all
}

// receivers returns the peers that must receive a message, or reply to it. A single "" means that
// the message names nobody, so Due decides at which peers it must arrive.
func (m *Measure) receivers(sent *eventv1.Message) []string {
	if len(sent.GetReceivers()) == 0 || m.Due == measure.AtOthers {
		return []string{sent.GetTo()} // a broadcast is also due at peers that its sender has lost
	}
	return slices.DeleteFunc(slices.Clone(sent.GetReceivers()), func(name string) bool {
		excludes := func(t Test) bool { return t.Field == "from" && !t.Comparison.Holds(name) }
		return m.Due == measure.AtOrigin && slices.ContainsFunc(m.To.Tests, excludes)
	})
}

// awaits reports whether the arrival of a message at a receiver would match the end event.
func (m *Measure) awaits(sent *eventv1.Message, receiver string) bool {
	if sent.GetVia() != "" && sent.GetTo() == "" { // a traced broadcast arrives with its receiver's name
		sent = proto.CloneOf(sent)
		sent.To = receiver
	}
	return m.To.Matches(&eventv1.Event{What: &eventv1.Event_Message{Message: sent}})
}
