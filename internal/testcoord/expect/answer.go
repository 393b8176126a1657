package expect

import "peerlab.example/peerlab/internal/record"

// polledPredicate is a condition that peerlab evaluates by sending a command to the peer again and
// again, and looking at the latest reply.
type polledPredicate interface {
	// probe returns the command to send, and how to evaluate and describe its replies.
	probe() Probe
	// read interprets one reply.
	read(r record.Reply) *Reading
}

// AnswerIs is the predicate "answer COMMAND [json PATH] OP TEXT", such as "answer role = leader".
// It is true at a peer if the peer's latest reply to the command passes the comparison.
type AnswerIs struct {
	Probe Probe
	eventIndependent
}

func (want AnswerIs) probe() Probe { return want.Probe }

func (want AnswerIs) read(r record.Reply) *Reading {
	s := want.Probe.Evaluate(nil, r)
	if s.Presence == Failed && !s.hasValue {
		return &Reading{Err: s.Seen, found: s}
	}
	return &Reading{hasValue: true, found: s}
}

// fit reports whether the latest reply could be compared with the expected text at all.
func (AnswerIs) fit(p *watchedPeer) Comparability {
	if p.answer == nil {
		return Untried
	}
	return p.answer.found.Fit
}

func (AnswerIs) verdict(p *watchedPeer) truthValue {
	if p.answer == nil {
		return unknown
	}
	return holds(p.answer.found.True)
}

// seen describes the latest reply for a failure message.
func (AnswerIs) seen(p *watchedPeer) string {
	switch {
	case p.answer == nil:
		return "no response yet"
	case p.answer.Err != "":
		return p.answer.Err
	}
	return p.answer.found.Seen
}

// Relapse returns the error of peer i if its command has worked before, but fails now. It returns
// "" if the expectation is already decided, if the suite or a fault has stopped the peer, or if the
// reply merely could not be compared.
func (w *Watch) Relapse(i int) string {
	p := w.peers[i]
	if w.ended() || !p.evaluated || p.answer == nil || p.ignored || p.Status.Away || comparabilityOf(p) == Unfit {
		return ""
	}
	return p.answer.Err
}
