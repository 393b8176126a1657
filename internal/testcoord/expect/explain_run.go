package expect

import (
	"cmp"
	"slices"
	"time"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
)

// This file finds the causes of a failed expectation in the events of the run. The other files
// explain_*.go each handle one sort of cause.

// These limits keep an explanation short.
const (
	maxCauses = 3  // further causes mostly come from the same fault
	maxPeers  = 10 // the number of peers for which Explain looks for causes
)

// Unmet is an expectation that a peer did not meet.
type Unmet struct {
	Peer string
	Want Predicate
	// Never is set if Want must not become true.
	Never bool
}

// Explain returns the causes of unmet expectations, both as sentences and split into their parts.
// failed is the time of the failure. Do not use it if events are missing, because one of them could
// be the cause.
func Explain(run *record.Run, failed time.Duration, unmet ...Unmet) (out record.Explanation) {
	h := newHistory(run, failed)
	// A root cause is reported only once. The empty root belongs to reasons that say nothing.
	roots := map[string]bool{"": true}
	for _, u := range unmet[:min(len(unmet), maxPeers)] {
		for _, r := range u.Want.explain(h, u.Peer, u.Never) {
			if len(out.Causes) < maxCauses && !roots[r.root] {
				addCause(&out, r)
			}
			roots[r.root] = true
		}
	}
	return out
}

// Violated restates the violation of an invariant as unmet expectations, so that Explain can find
// its cause. It does so if a running peer was declared lost, or if a message did not arrive. For
// other violations it returns nil.
func Violated(v record.Violation) (unmet []Unmet) {
	if len(v.Proof) == 0 {
		return nil
	}
	about := func(kind, id string) Event {
		return Event{Kind: kind, Count: Count{Op: "=", N: 1}, Tests: []Test{{"id", Comparison{Op: "=", Want: id, Exact: true}}}}
	}
	proof := v.Proof[0]
	if m := proof.GetLost(); m != nil {
		return []Unmet{{proof.GetNode(), about("lost", m.GetId()), true}}
	}
	for _, to := range proof.GetSent().GetReceivers() {
		unmet = append(unmet, Unmet{Peer: to, Want: about("message", proof.GetSent().GetId())})
	}
	return unmet
}

// joinNames joins names for a sentence, such as "alice, bob, carol and 5 more".
func joinNames(names []string) string {
	if len(names) > 4 {
		return phrase.JoinFirst(names, 3, ", ")
	}
	return phrase.List(names)
}

// runHistory is the history of a run up to the time of the failure.
type runHistory struct {
	*record.History
	faults  []record.Episode
	members []string // the peers that take part at that time
}

func newHistory(run *record.Run, end time.Duration) *runHistory {
	h := &runHistory{History: run.Until(end)}
	h.faults = h.Episodes()
	h.members = slices.DeleteFunc(slices.Clone(h.Peers), func(peer string) bool { return !h.isMemberAt(peer, end) })
	return h
}

// isMemberAt reports whether a peer was running and in a group at time t.
func (h *runHistory) isMemberAt(peer string, t time.Duration) bool {
	_, running := h.LifeAt(peer, t)
	return running && h.MembersAt(peer, t)[peer].State == app.Alive
}

// explainAbsence explains why a peer does not take part at time t.
func (h *runHistory) explainAbsence(peer string, t time.Duration) reason {
	l, running := h.LifeAt(peer, t)
	if l.Peer == "" {
		return fact("%s had not started", peer)
	}
	if !running {
		ends := map[string]string{"kill": "was killed", "stop": "was stopped", "quit": "quit", "died": "died"}
		return fact("%s %s at %s", peer, cmp.Or(ends[l.End], "ended"), runTime(l.To))
	}
	left := lastEvent(h.Of[peer], func(e record.Event) bool { return e.GetLeft().GetPeer() == peer && e.At <= t && e.At >= l.From })
	switch {
	case left.Event != nil:
		return fact("%s left the group at %s", peer, runTime(left.At))
	case l.From > h.Lives[peer][0].From:
		return fact("%s had not joined again after its restart at %s", peer, runTime(l.From))
	}
	return fact("%s had not joined", peer)
}

// lastEvent returns the last matching event. If no event matches, the field Event of the result is nil.
func lastEvent(events []record.Event, match func(record.Event) bool) record.Event {
	for _, e := range slices.Backward(events) {
		if match(e) {
			return e
		}
	}
	return record.Event{}
}
