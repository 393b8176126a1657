package expect

import "peerlab.example/peerlab/internal/record"

// The kinds of failures of an expectation.
const (
	WrongValue   record.FailureKind = "wrong-value"
	Uncomparable record.FailureKind = "uncomparable"
	// NoAnswer means that a peer did not reply, or that its command failed. The two are one kind
	// because the client of a hanging server may give up with an error.
	NoAnswer record.FailureKind = "no-answer"
	// NoValue means that a running peer gave only an empty, null or incomplete value. That is a
	// failure only in a strict suite.
	NoValue record.FailureKind = "no-value"
	// MissingEvent means that further events could still make the check pass.
	MissingEvent record.FailureKind = "missing-event"
	peerDown     record.FailureKind = "peer-down"
)

// failureKind says why the predicate is not true at a peer.
func (p *watchedPeer) failureKind() record.FailureKind {
	switch want, counts := p.want.(Event); {
	case comparabilityOf(p) == Unfit:
		return Uncomparable
	case counts && !want.Count.TooMany(p.events):
		return MissingEvent
	case !p.hasData():
		return NoAnswer
	}
	return WrongValue
}

// kindOfUnmet returns one kind of failure for all peers at which the predicate is not true.
// WrongValue takes precedence over the other kinds, and NoAnswer comes last.
func (w *Watch) kindOfUnmet() record.FailureKind {
	kind := NoAnswer
	for _, p := range w.peers {
		if own := p.failureKind(); !p.satisfied && own != NoAnswer && kind != WrongValue {
			kind = own
		}
	}
	return kind
}
