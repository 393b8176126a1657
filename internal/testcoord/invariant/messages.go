package invariant

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/testcoord/record"
)

// promises lists, for each invariant about messages, the ways of traced messages that promise it. All
// of them judge the messages that an application logs itself.
var promises = map[string][]string{
	"per-sender-order": {event.ViaSend},
	"no-duplicates":    {event.ViaSend, event.ViaBroadcast},
	"no-silent-loss":   {event.ViaSend},
}

// JudgesMessages reports whether the invariant is about messages, which includes traced ones.
func (i *Invariant) JudgesMessages() bool { return promises[i.Name] != nil }

// judged returns the events about messages that the invariant can judge.
func (i *Invariant) judged(run *record.Run, events []record.Event) (out []record.Event) {
	ways := promises[i.Name]
	if i.lacksEvents(run) {
		ways = nil
	}
	for _, e := range events {
		if m := event.MessageOf(e.Event); m != nil && (m.GetVia() == "" || slices.Contains(ways, m.GetVia())) {
			out = append(out, e)
		}
	}
	return out
}

// lacksEvents reports whether events that were left out would look like a violation.
func (i *Invariant) lacksEvents(run *record.Run) bool {
	return i.Name == "no-silent-loss" && run.LeftOut[record.MessageEvents] > 0
}

// Caveat says why it means little that an invariant about messages holds, or returns "".
func (i *Invariant) Caveat(run *record.Run) string {
	switch leftOut := run.LeftOut[record.MessageEvents]; {
	case !i.JudgesMessages():
	case i.lacksEvents(run):
		return fmt.Sprintf("warning: Send and Post were not judged, because %d %s were left out", leftOut, record.MessageEvents)
	case len(i.judged(run, run.Events)) == 0:
		return "warning: nothing to judge: the run has no message that promises this, such as one of Send or Post"
	case leftOut > 0:
		return fmt.Sprintf("warning: %d %s were left out, and not judged", leftOut, record.MessageEvents)
	}
	return ""
}

// perSenderOrder checks that each receiver gets the messages of a sender in order. When a sender
// restarts, its numbers begin again, and its message IDs get a new prefix.
func perSenderOrder(h *record.History, _ time.Duration) []record.Violation {
	last := map[delivery]record.Event{}
	var out []record.Violation
	for _, e := range h.Events {
		m := e.GetMessage()
		slash := strings.LastIndexByte(m.GetId(), '/')
		if slash < 1 {
			continue
		}
		f := delivery{e.GetNode(), e.Life, m.GetApp(), m.GetId()[:slash]} // the ID without the number
		if before := last[f]; before.GetMessage().GetSeq() > m.GetSeq() {
			out = append(out, violation(e.At, []record.Event{before, e}, "%s got number %d of %s after number %d",
				e.GetNode(), m.GetSeq(), m.GetFrom(), before.GetMessage().GetSeq()))
			continue
		}
		last[f] = e
	}
	return out
}

// delivery is a message at one of its receivers. life distinguishes the starts of the receiver.
type delivery struct {
	to      string
	life    int
	app, id string
}

func noDuplicates(h *record.History, _ time.Duration) []record.Violation {
	seen := map[delivery]record.Event{}
	var out []record.Violation
	for _, e := range h.Events {
		m := e.GetMessage()
		if m.GetId() == "" {
			continue
		}
		d := delivery{e.GetNode(), e.Life, m.GetApp(), m.GetId()}
		if first, twice := seen[d]; twice {
			out = append(out, violation(e.At, []record.Event{first, e}, "%s got number %d of %s twice", e.GetNode(), m.GetSeq(), m.GetFrom()))
			continue
		}
		seen[d] = e
	}
	return out
}

// noSilentLoss checks that every receiver gets each message, unless the sender counts the message
// as dropped. It ignores a message if the sender or the receiver ended soon afterwards, or ended
// during a fault that could still delay the message.
func noSilentLoss(h *record.History, within time.Duration) []record.Violation {
	settled := map[delivery]bool{}
	for _, e := range h.Events {
		if m := e.GetMessage(); m != nil {
			settled[delivery{e.GetNode(), 0, m.GetApp(), m.GetId()}] = true
		}
		if m := e.GetDropped(); m != nil {
			settled[delivery{m.GetTo(), 0, m.GetApp(), m.GetId()}] = true
		}
	}
	faults := h.Episodes()
	ranOn := func(peer string, t time.Duration) bool {
		life, running := h.LifeAt(peer, t)
		return running && life.To-t >= within && !faulty(faults, life.To)
	}
	var out []record.Violation
	tracing := tracingLives(h)
	for _, e := range h.Events {
		m, from := e.GetSent(), e.GetNode()
		for _, to := range m.GetReceivers() {
			if life, _ := h.LifeAt(to, e.At); m.GetVia() != "" && !tracing[to][life.From] {
				continue // the receiver may have a version that does not trace
			}
			if !settled[delivery{to, 0, m.GetApp(), m.GetId()}] && ranOn(from, e.At) && ranOn(to, e.At) {
				proof := append([]record.Event{e}, newest(h, to, 2)...)
				out = append(out, violation(0, proof, "number %d of %s never came to %s, and was not counted as dropped", m.GetSeq(), from, to))
			}
		}
	}
	return out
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
