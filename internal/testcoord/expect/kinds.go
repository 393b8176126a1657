package expect

import "peerlab.example/peerlab/internal/record"

// The kinds of failures of an expectation.
const (
	WrongValue   record.FailureKind = "wrong-value"
	Uncomparable record.FailureKind = "uncomparable"
	// noAnswer also stands for a command that fails, because the client of a peer that hangs may give up.
	noAnswer record.FailureKind = "no-answer"
	peerDown record.FailureKind = "peer-down"
)

// failureKind says why the predicate is not true at a peer.
func (p *watched) failureKind() record.FailureKind {
	switch {
	case fitOf(p) == Unfit:
		return Uncomparable
	case !p.informed():
		return noAnswer
	}
	return WrongValue
}

// kindOfUnmet returns the kind for all peers at which the predicate is not true, whatever their order.
func (w *Watch) kindOfUnmet() record.FailureKind {
	kind := noAnswer
	for _, p := range w.peers {
		if own := p.failureKind(); !p.good && own != noAnswer && kind != WrongValue {
			kind = own
		}
	}
	return kind
}
