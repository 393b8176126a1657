package report

import (
	"cmp"
	"math"
	"reflect"
	"slices"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
)

// This file converts the injected faults of a run, such as partitions and kills, for the timeline
// of its HTML page. If there are too many, it prefers those near the focus: the time at which the
// page opens.

// A page has at most maxPageFaults faults that affect one peer, and half as many that affect several.
// Each of the latter has a span for each peer, and maxPageSpans limits their total.
const (
	maxPageFaults = 5_000
	maxPageSpans  = 60_000
)

// pageFault is one fault from its start to its end, as the scripts of the page read it.
type pageFault struct {
	Text   string     `json:"text"`
	Kind   string     `json:"kind"`
	Sides  [][]string `json:"sides,omitempty"`
	OneWay bool       `json:"oneWay,omitempty"`
	Except [][]string `json:"except,omitempty"` // pairs of peers that it does not affect
	faultSpan
	// At has the span of the fault at each process that logged it. It is empty if the fault is that
	// a peer was down.
	At []faultSpan `json:"at,omitempty"`
}

// faultSpan is the time of a fault, in microseconds.
type faultSpan struct {
	Peer string `json:"name,omitempty"`
	From int64  `json:"from"`
	To   *int64 `json:"to,omitempty"` // nil if it has not ended
}

func spanOf(peer string, from, to time.Duration, over bool) faultSpan {
	s := faultSpan{Peer: shortText(peer), From: from.Microseconds()}
	if over {
		s.To = new(to.Microseconds())
	}
	return s
}

// faultsOf returns the faults that fit in a page, and the number of omitted ones. It prefers those
// near the focus.
func faultsOf(r *record.Run, focus time.Duration) (faults []pageFault, omitted int) {
	all := r.FaultsBefore(math.MaxInt64)
	distance := func(e record.Episode) time.Duration { return max(0, e.From-focus, focus-e.To) }
	// A fault that affects several peers takes a span for each, so fewer of those fit.
	multiPeer := slices.DeleteFunc(slices.Clone(all), func(e record.Episode) bool { return len(e.At) <= 1 })
	fitSpans := max(2, maxPageSpans/max(1, len(r.Peers))) // downsample needs a limit of at least 2
	kept := downsample(multiPeer, min(maxPageFaults/2, fitSpans), distance)
	singlePeer := slices.DeleteFunc(slices.Clone(all), func(e record.Episode) bool { return len(e.At) > 1 })
	kept = append(kept, downsample(singlePeer, maxPageFaults, distance)...)
	slices.SortStableFunc(kept, func(a, b record.Episode) int { return cmp.Compare(a.From, b.From) })
	names := func(side []string) []string { return phrase.Each(side, shortText) }
	faults = phrase.Each(kept, func(e record.Episode) pageFault {
		return pageFault{
			Text: shortText(e.Text), Kind: shortText(e.Kind), Sides: phrase.Each(e.Sides, names), OneWay: e.OneWay,
			Except:    phrase.Each(e.Network.Except, func(pair [2]string) []string { return names(pair[:]) }),
			faultSpan: spanOf("", e.From, e.To, e.Over),
			At:        phrase.Each(e.At, func(f record.Fault) faultSpan { return spanOf(f.Peer, f.From, f.To, f.Over) }),
		}
	})
	return faults, len(all) - len(kept)
}

// liveFaults tracks the faults of a run in progress, for its live page.
type liveFaults struct {
	// book records only the starts and exits of processes, and the events about faults.
	book    *record.Book
	changed bool
	sent    []pageFault // the faults that the page has
}

// faultUpdate replaces the faults of a live page from the index From on.
type faultUpdate struct {
	From   int         `json:"from"`
	Faults []pageFault `json:"faults"`
}

func (l *liveFaults) follow(c record.Change) {
	if c.Life != nil || c.Event != nil && c.Event.GetFault() != nil {
		l.book.Write(c)
		l.changed = true
	}
}

// takeUpdate returns what has changed since the last call, or nil.
func (l *liveFaults) takeUpdate() *faultUpdate {
	if !l.changed {
		return nil
	}
	before := l.sent
	l.sent, _ = faultsOf(l.book.Run(), 0)
	l.changed = false
	same := 0
	for same < min(len(before), len(l.sent)) && reflect.DeepEqual(before[same], l.sent[same]) {
		same++
	}
	if same == len(before) && same == len(l.sent) {
		return nil
	}
	return &faultUpdate{same, l.sent[same:]}
}
