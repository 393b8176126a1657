package report

import (
	"cmp"
	"slices"
	"time"

	"peerlab.example/peerlab/internal/record"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

// This file selects the events to keep when a run has more than its HTML report page can hold. It
// prefers important kinds of events, and then those near the focus: the time at which the page
// opens, which is that of the first failure, or else the end of the run.

// eventPriority says which events a full page keeps. Lower values are kept first.
type eventPriority int

const (
	priorityEssential eventPriority = iota // faults and evidence
	priorityNotable                        // events of the application, and of members
	priorityTraffic                        // messages and connections
	priorityListOnly                       // events that no diagram shows, only the list
)

func priorityOf(e record.Event) eventPriority {
	switch {
	case e.GetFault() != nil:
		return priorityEssential
	case messageOf(e) != nil, e.GetNetTrace() != nil:
		return priorityTraffic
	case e.GetShown() != nil, e.GetCommand() != nil, e.GetRoster() != nil, e.GetData() != nil:
		return priorityListOnly
	}
	return priorityNotable
}

func messageOf(e record.Event) *eventv1.Message {
	return cmp.Or(e.GetSent(), e.GetMessage(), e.GetDropped())
}

// evidenceSet holds the messages and events that prove the first failure.
type evidenceSet struct {
	messages map[string]bool
	events   map[eventID]bool // the keys have no At
}

func evidenceOf(f *pageFailure) evidenceSet {
	v := evidenceSet{map[string]bool{}, map[eventID]bool{}}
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

func (v evidenceSet) has(e record.Event) bool {
	return v.messages[messageOf(e).GetId()] || v.events[eventID{Node: e.GetNode(), Seq: e.GetSeq()}]
}

// eventRank is the sort key by which events are selected. All events of a message have the same
// rank, because a message without its delivery would look lost.
type eventRank struct {
	priority eventPriority
	distance time.Duration // from the focus
	index    int
}

func (a eventRank) compare(b eventRank) int {
	return cmp.Or(cmp.Compare(a.priority, b.priority), cmp.Compare(a.distance, b.distance), cmp.Compare(a.index, b.index))
}

// selectEvents returns the events that fit in a page. Among events of the same priority, it prefers
// those near the focus.
func selectEvents(events []record.Event, focus time.Duration, v evidenceSet) []record.Event {
	if len(events) <= PageEvents {
		return events
	}
	ranks, messages := make([]eventRank, len(events)), map[string]eventRank{}
	for i, e := range events {
		id := messageOf(e).GetId()
		r, known := messages[id]
		if !known || id == "" {
			r = eventRank{priorityOf(e), (e.At - focus).Abs(), i}
			messages[id] = r
		}
		if v.has(e) {
			r.priority = priorityEssential
		}
		ranks[i] = r
	}
	// limit is the best rank that no longer fits.
	limit := slices.SortedFunc(slices.Values(ranks), eventRank.compare)[PageEvents]
	var kept []record.Event
	for i, e := range events {
		if ranks[i].priority < priorityListOnly && ranks[i].compare(limit) < 0 {
			kept = append(kept, e)
		}
	}
	return kept
}
