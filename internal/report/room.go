package report

import (
	"cmp"
	"slices"
	"time"

	"peerlab.example/peerlab/internal/record"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

// worth says which events a full page keeps first.
type worth int

const (
	essential worth = iota // faults and evidence
	notable                // events of the application, and of members
	traffic                // messages and connections
	undrawn                // only the list of events shows them
)

func worthOf(e record.Event) worth {
	switch {
	case e.GetFault() != nil:
		return essential
	case messageOf(e) != nil, e.GetNetTrace() != nil:
		return traffic
	case e.GetShown() != nil, e.GetCommand() != nil, e.GetRoster() != nil, e.GetData() != nil:
		return undrawn
	}
	return notable
}

func messageOf(e record.Event) *eventv1.Message {
	return cmp.Or(e.GetSent(), e.GetMessage(), e.GetDropped())
}

// evidence has the messages and events on which the first failure rests.
type evidence struct {
	messages map[string]bool
	events   map[eventID]bool // without times
}

func evidenceOf(f *failure) evidence {
	v := evidence{map[string]bool{}, map[eventID]bool{}}
	if f == nil {
		return v
	}
	for _, id := range f.Messages {
		v.messages[id] = true
	}
	for _, e := range f.Events {
		v.events[eventID{Node: e.Node, Seq: e.Seq}] = true
	}
	return v
}

func (v evidence) has(e record.Event) bool {
	return v.messages[messageOf(e).GetId()] || v.events[eventID{Node: e.GetNode(), Seq: e.GetSeq()}]
}

// rank is an event's place in the queue for room. All events of a message have the same rank, because a
// message without its delivery would look lost.
type rank struct {
	worth    worth
	distance time.Duration // from the focus
	index    int
}

func (a rank) compare(b rank) int {
	return cmp.Or(cmp.Compare(a.worth, b.worth), cmp.Compare(a.distance, b.distance), cmp.Compare(a.index, b.index))
}

// fit returns the events for which a page has room. Among events of the same worth, it prefers those
// near the focus.
func fit(events []record.Event, focus time.Duration, v evidence) []record.Event {
	if len(events) <= PageEvents {
		return events
	}
	ranks, messages := make([]rank, len(events)), map[string]rank{}
	for i, e := range events {
		id := messageOf(e).GetId()
		r, known := messages[id]
		if !known || id == "" {
			r = rank{worthOf(e), (e.At - focus).Abs(), i}
			messages[id] = r
		}
		if v.has(e) {
			r.worth = essential
		}
		ranks[i] = r
	}
	limit := slices.SortedFunc(slices.Values(ranks), rank.compare)[PageEvents]
	var kept []record.Event
	for i, e := range events {
		if ranks[i].worth < undrawn && ranks[i].compare(limit) < 0 {
			kept = append(kept, e)
		}
	}
	return kept
}
