package expect

import "peerlab.example/peerlab/internal/record"

// polledPredicate is a predicate that the coordinator evaluates by sending a command to the peer
// repeatedly.
type polledPredicate interface {
	// probe returns the question, and how to show its answers.
	probe() Probe
	read(r record.Reply) *Reading
}

// AnswerIs is "answer COMMAND [json PATH] OP TEXT" in an expectation.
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
	return &Reading{valued: true, found: s}
}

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

func (AnswerIs) seen(p *watchedPeer) string {
	switch {
	case p.answer == nil:
		return "no response yet"
	case p.answer.Err != "":
		return p.answer.Err
	}
	return p.answer.found.Seen
}

// Relapse returns the error of peer i if it runs and has answered before, but its command fails now.
// Otherwise, it returns "".
func (w *Watch) Relapse(i int) string {
	p := w.peers[i]
	if w.ended() || !p.evaluated || p.answer == nil || p.ignored || p.Status.Away || comparabilityOf(p) == Unfit {
		return ""
	}
	return p.answer.Err
}
