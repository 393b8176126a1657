package expect

import (
	"time"

	"peerlab.example/peerlab/internal/record"
)

// State returns the verdict, which has no result while the expectation is open. At the end of its time, set
// late to decide it in any case. If wait is not 0, the expectation will be decided after that time unless
// something changes.
func (w *Watch) State(late bool) (v record.Verdict, wait time.Duration) {
	if v, wait = w.state(late); v.Result == "" {
		return v, wait
	}
	if !w.lasts() { // only the last answers count
		for _, p := range w.peers {
			w.noteFit(p)
		}
	}
	w.fits.Amend(&v)
	return v, 0
}

// state is State without regard to what could not be compared.
func (w *Watch) state(late bool) (v record.Verdict, wait time.Duration) {
	switch {
	case late && !w.ended():
		return w.expire(), 0
	case w.ended() || w.since.IsZero():
		return w.result, 0
	}
	if left := settle - time.Since(w.since); left > 0 {
		return v, left
	}
	return record.Verdict{Result: record.CheckPassed}, 0
}

// expire returns the verdict at the end of the time.
func (w *Watch) expire() record.Verdict {
	if down := w.onlyDown(); len(down) > 0 {
		return record.Verdict{Result: record.CheckPassed, Basis: "skipped because they were down: " + list(down)}
	}
	for _, p := range w.peers {
		if p.over { // its time may have run out
			w.judgePeer(p)
		}
		switch {
		case w.ended():
			return w.result
		case p.over || p.Status.Away:
		case p.want.verdict(p) == unknown && w.lasts():
			v := record.Undecided.Verdict("%s has not answered, so this cannot be checked", p.Name)
			v.Kind = NoAnswer
			return v
		case p.want.verdict(p) == unknown:
			return NoAnswer.Verdict("%s has not answered within %s", p.Name, w.Limit)
		case w.lasts() && !p.judged:
			return record.InconclusiveVerdict(p.Name + ": " + p.want.seen(p))
		}
	}
	switch {
	case w.lasts() && !w.judged:
		return record.InconclusiveVerdict("the peers were down throughout")
	case w.lasts() || w.bad == 0: // also if it is suspended, because pauses are short near the end
		return record.Verdict{Result: record.CheckPassed, Basis: w.basis()}
	}
	return w.kindOfUnmet().Verdict("timed out after %s", w.Limit)
}

// onlyDown returns the peers that a fault has ended, if the predicate is true at all others. One must remain.
func (w *Watch) onlyDown() (names []string) {
	if w.lasts() || !w.OfAll {
		return nil
	}
	remains := false
	for _, p := range w.peers {
		unasked := p.want.verdict(p) == unknown && time.Since(p.back) < min(w.Limit/2, 2*settle) // it has only just returned
		switch {
		case p.good:
			remains = remains || !p.Status.Away
		case p.Status.Away && !p.Status.Frozen, unasked:
			names = append(names, p.Name)
		default:
			return nil
		}
	}
	if !remains {
		return nil
	}
	return names
}

// basis names the peers on which "never" or "always" rests little. It is "" without any.
func (w *Watch) basis() string {
	var ended []string
	for _, p := range w.peers {
		if p.over && !w.watchesAgain(p) {
			ended = append(ended, p.Name)
		}
	}
	if len(ended) == 0 {
		return ""
	}
	return "checked only until the suite stopped " + list(ended)
}
