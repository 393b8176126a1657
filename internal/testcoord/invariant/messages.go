package invariant

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/record"
)

// This file checks the built-in invariants about the order, duplication and loss of messages. A
// traced message is one whose events peerlab records itself, and its field Via says how it was
// sent. A life is one process of a peer, from a start to its end.

// guaranteedBy lists, for each invariant about messages, the sending methods that guarantee it.
// Other traced messages are ignored. Messages that an application logs itself are always checked.
var guaranteedBy = map[string][]string{
	"per-sender-order": {event.ViaSend},
	"no-duplicates":    {event.ViaSend, event.ViaBroadcast},
	"no-silent-loss":   {event.ViaSend},
}

// ChecksMessages reports whether the invariant is about messages, which includes traced ones.
func (i *Invariant) ChecksMessages() bool { return guaranteedBy[i.Name] != nil }

// messages returns the events about messages that the invariant can check. If the trace reached its
// size limit, whyIncomplete says that some were not recorded. Otherwise it is "".
func (i *Invariant) messages(run *record.Run, events []record.Event) (out []record.Event, whyIncomplete string) {
	leftOut := run.LeftOut[record.MessageEvents]
	for _, e := range events {
		m := event.MessageOf(e.Event)
		keep := slices.Contains(guaranteedBy[i.Name], m.GetVia())
		if keep && leftOut > 0 {
			whyIncomplete = fmt.Sprintf("not all messages were checked, because %d %s were not recorded", leftOut, record.MessageEvents)
			keep = i.Name != "no-silent-loss" // an unrecorded arrival would look like a loss
		}
		loggedByApp := m != nil && m.GetVia() == ""
		if keep || loggedByApp {
			out = append(out, e)
		}
	}
	return out, whyIncomplete
}

// perSenderOrder checks that each receiver gets the messages of a sender in order. A message ID has
// the form PREFIX/NUMBER. When a sender restarts, it gets a new prefix, and its numbers begin
// again.
func perSenderOrder(h *record.History, _ time.Duration) (out []record.Violation, checked int) {
	last := map[delivery]record.Event{}
	for _, e := range h.Events {
		m := e.GetMessage()
		slash := strings.LastIndexByte(m.GetId(), '/')
		if slash < 1 {
			continue
		}
		checked++
		stream := delivery{e.GetNode(), e.Life, m.GetApp(), m.GetId()[:slash]} // the ID without the number
		if before := last[stream]; before.GetMessage().GetSeq() > m.GetSeq() {
			out = append(out, violation(e.At, []record.Event{before, e}, "%s received message %d from %s after message %d",
				e.GetNode(), m.GetSeq(), m.GetFrom(), before.GetMessage().GetSeq()))
			continue
		}
		last[stream] = e
	}
	return out, checked
}

// delivery is a message at one of its receivers. life distinguishes the starts of the receiver.
type delivery struct {
	to      string
	life    int
	app, id string
}

func noDuplicates(h *record.History, _ time.Duration) (out []record.Violation, checked int) {
	seen := map[delivery]record.Event{}
	for _, e := range h.Events {
		m := e.GetMessage()
		if m.GetId() == "" {
			continue
		}
		checked++
		d := delivery{e.GetNode(), e.Life, m.GetApp(), m.GetId()}
		if first, twice := seen[d]; twice {
			out = append(out,
				violation(e.At, []record.Event{first, e}, "%s received message %d from %s twice", e.GetNode(), m.GetSeq(), m.GetFrom()))
			continue
		}
		seen[d] = e
	}
	return out, checked
}

// noSilentLoss checks that every receiver gets each message, unless the sender counts the message
// as dropped. It ignores a message if the sender or the receiver ended soon afterwards, or ended
// during a fault that could still delay the message.
func noSilentLoss(h *record.History, within time.Duration) (out []record.Violation, checked int) {
	const anyLife = 0              // it does not matter which process of the receiver got a message
	settled := map[delivery]bool{} // the messages that arrived, or were counted as dropped
	for _, e := range h.Events {
		if m := e.GetMessage(); m != nil {
			settled[delivery{e.GetNode(), anyLife, m.GetApp(), m.GetId()}] = true
		}
		if m := e.GetDropped(); m != nil {
			settled[delivery{m.GetTo(), anyLife, m.GetApp(), m.GetId()}] = true
		}
	}
	faults := h.Episodes()
	// ranOn reports whether a peer kept running for long enough after time t to expect delivery,
	// and did not end during a fault that could delay its messages with other.
	ranOn := func(peer, other string, t time.Duration) bool {
		life, running := h.LifeAt(peer, t)
		return running && life.To-t >= within && !faultExplainsSilence(faults, life.To, peer, other)
	}
	tracing := tracingLives(h)
	for _, e := range h.Events {
		m, from := e.GetSent(), e.GetNode()
		for _, to := range m.GetReceivers() {
			if life, _ := h.LifeAt(to, e.At); m.GetVia() != "" && !tracing[to][life.From] {
				continue // the receiver may have a version that does not trace
			}
			if settled[delivery{to, anyLife, m.GetApp(), m.GetId()}] {
				checked++
			} else if ranOn(from, to, e.At) && ranOn(to, from, e.At) {
				proof := append([]record.Event{e}, newestEvents(h, to, 2)...)
				const unknownTime = 0 // only the end of the run shows the loss
				out = append(out, violation(unknownTime, proof,
					"message %d from %s never reached %s, and was not counted as dropped", m.GetSeq(), from, to))
			}
		}
	}
	return out, checked
}

// tracingLives returns, by peer, the beginnings of the lives in which it has traced a message.
func tracingLives(h *record.History) map[string]map[time.Duration]bool {
	out := map[string]map[time.Duration]bool{}
	for peer, lives := range h.Lives {
		out[peer] = map[time.Duration]bool{}
		for _, e := range h.Of[peer] {
			if event.MessageOf(e.Event).GetVia() != "" && e.Life < len(lives) {
				out[peer][lives[e.Life].From] = true
			}
		}
	}
	return out
}
