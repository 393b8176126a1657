package expect

import (
	"time"

	"peerlab.example/peerlab/internal/record"
)

// This file produces the verdict of a Watch, which evaluates an expectation at several peers. The
// predicate must either become true before a deadline ("within"), or hold throughout ("always" and
// "never"). A peer is Away while a timed fault keeps it killed or frozen, and ignored from when
// the suite stops it until it has recovered from a later restart.

// State returns the verdict, whose Result is empty while the expectation is undecided. Set late at
// the deadline, to force a decision. If wait is not 0, the expectation will be decided after that
// time, unless something changes.
func (w *Watch) State(late bool) (v record.Verdict, wait time.Duration) {
	v, wait = w.state(late)
	if v.Result == "" {
		return v, wait
	}
	if !w.mustHoldThroughout() { // only the last answers count
		for _, p := range w.peers {
			w.noteComparability(p)
		}
	}
	w.comparability.Amend(&v)
	return v, 0
}

// state returns the verdict before it is amended for values that could not be compared.
func (w *Watch) state(late bool) (v record.Verdict, wait time.Duration) {
	switch {
	case late && !w.ended():
		return w.expire(), 0
	case w.ended() || w.trueSince.IsZero(): // unless it has ended, the result is empty
		return w.result, 0
	}
	// The predicate is true everywhere, but it is an exact count that one more event could break.
	if left := settleTime - time.Since(w.trueSince); left > 0 {
		return v, left
	}
	return record.Verdict{Result: record.CheckPassed}, 0
}

// expire returns the verdict at the deadline.
func (w *Watch) expire() record.Verdict {
	if down := w.downPeersIfOthersPass(); len(down) > 0 {
		return record.Verdict{Result: record.CheckPassed, Basis: "skipped because they were down: " + joinNames(down)}
	}
	for _, p := range w.peers {
		if p.ignored { // its time to recover from a restart may have run out
			w.evaluatePeer(p)
		}
		switch {
		case w.ended():
			return w.result
		case p.ignored || p.Status.Away:
		case p.want.verdict(p) == unknown && w.mustHoldThroughout():
			v := record.Undecided.Verdict("%s has not answered, so this cannot be checked", p.Name)
			v.Kind = NoAnswer
			return v
		case p.want.verdict(p) == unknown:
			return NoAnswer.Verdict("%s has not answered within %s", p.Name, w.Limit)
		case w.mustHoldThroughout() && !p.evaluated:
			return record.InconclusiveVerdict(p.Name + ": " + p.want.seen(p))
		}
	}
	switch {
	case w.mustHoldThroughout() && !w.evaluated:
		return record.InconclusiveVerdict("the peers were down throughout")
	// "within" passes here even if the caller has used Suspend to wait for fresher answers. The
	// pauses between polls are short near the deadline, so the answers are recent.
	case w.mustHoldThroughout() || w.unsatisfied == 0:
		return record.Verdict{Result: record.CheckPassed, Basis: w.basis()}
	}
	return w.kindOfUnmet().Verdict("timed out after %s", w.Limit)
}

// downPeersIfOthersPass returns the peers that are down because of a fault, provided that the
// predicate is true at all other peers, and that at least one of those is running. It applies only
// to "expect all within", which names no peer in particular.
func (w *Watch) downPeersIfOthersPass() (names []string) {
	if w.mustHoldThroughout() || !w.OfAll {
		return nil
	}
	someRunning := false
	for _, p := range w.peers {
		// unasked is set if the peer came back too recently to have been polled.
		unasked := p.want.verdict(p) == unknown && time.Since(p.upSince) < min(w.Limit/2, 2*settleTime)
		switch {
		case p.satisfied:
			someRunning = someRunning || !p.Status.Away
		case p.Status.Away && !p.Status.Frozen, unasked:
			names = append(names, p.Name)
		default:
			return nil
		}
	}
	if !someRunning {
		return nil
	}
	return names
}

// basis names the peers that "never" or "always" checked for only a part of its time, or returns
// "".
func (w *Watch) basis() string {
	var ended []string
	for _, p := range w.peers {
		if p.ignored && !w.watchesAgain(p) {
			ended = append(ended, p.Name)
		}
	}
	if len(ended) == 0 {
		return ""
	}
	return "checked only until the suite stopped " + joinNames(ended)
}
