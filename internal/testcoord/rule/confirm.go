package rule

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/lib/sleep"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/expect"
)

// This file confirms apparent violations, which the comments call suspicions. Peers answer at
// different moments, so one round of samples is no snapshot. For example, if leadership moves from
// alice to bob between their two answers, both appear to be leader. To avoid such false alarms, the
// peers involved (the suspects) are asked again, many times. Each repetition is called a check.

// A suspicion is confirmed once it has survived mostChecks checks, or at least enoughChecks checks
// that took checkTime together. A slow client may not get that far. So a suspicion that has
// survived fewestChecks and lasted for slowCheckTime is remembered, and counts as a violation at
// the end of the rule unless it is likely to be a coincidence.
const (
	mostChecks    = 100
	enoughChecks  = 24
	checkTime     = 500 * time.Millisecond
	fewestChecks  = 4
	slowCheckTime = 1500 * time.Millisecond
)

const (
	// mostTries limits how often one check retries a peer that does not answer.
	mostTries = 5
	// missTime is how long a peer's command must keep failing before the peer is no longer a
	// suspect.
	missTime = time.Second
	// flushTime is the timeout for a Flush, a command that only waits for a peer's pending events.
	// Normal rounds do not send it, so there is no measured latency to derive a timeout from.
	flushTime = 500 * time.Millisecond
)

// unconfirmedViolations records the apparent violations that further samples did not confirm.
type unconfirmedViolations struct {
	// seen counts them, and brief those that did not survive fewestChecks.
	seen, brief int
	// first and peers describe the first one.
	first string
	peers []string
	// longest is the verdict on the one that has survived the most checks, if it has lasted for
	// slowCheckTime.
	longest record.Verdict
	checks  int
}

// drop notes a suspicion that check n has refuted.
func (s *unconfirmedViolations) drop(n int, what string, suspects []expect.Sample) {
	if n <= fewestChecks {
		s.brief++
	}
	s.seen++
	if s.seen == 1 {
		s.first, s.peers = what, peersOf(suspects)
	}
}

// survived notes that a suspicion has survived n checks, which took some time.
func (s *unconfirmedViolations) survived(n int, took time.Duration, verdict func() record.Verdict) {
	if n > s.checks && took >= slowCheckTime {
		s.longest, s.checks = verdict(), n
	}
}

// lasted reports whether the longest suspicion is unlikely to be a coincidence. A token that moves
// quickly between peers can fool a few checks in a row. But it also causes many brief suspicions,
// so each of those raises the threshold by two checks.
func (s *unconfirmedViolations) lasted() bool { return s.checks >= fewestChecks+2*s.brief }

func (s *unconfirmedViolations) warnings() []record.Warning {
	if s.seen == 0 {
		return nil
	}
	return []record.Warning{record.Unconfirmed.At(s.peers,
		"a violation was seen %s, but not confirmed: %s; use an event rule for an exact check",
		phrase.Counted(s.seen, "time"), s.first)}
}

// confirm returns the samples that contradict the rule and have been unchanged since a time, or
// nil.
//
// A round alone proves nothing, because peers answer at different moments: a token may move between
// two answers, and back before the next round. So confirm asks again many times, and drops each
// suspect that changes its answer. In a simulation, the checks take almost no time, so they confirm
// short violations, too.
func (h *stateInvariant) confirm(ctx context.Context, since time.Duration) []expect.Sample {
	start, steady, bounds := h.now(), h.samples(), h.bounds
	suspects := bounds.counterexample(steady, since)
	if suspects == nil || bounds.Each { // if each peer must satisfy the rule, one answer is proof
		return suspects
	}
	probes := maps.Clone(h.rule.Probes)
	for name, probe := range probes {
		probe.Question = cmp.Or(probe.Question, probe.Flush) // without a question, wait for pending events
		probes[name] = probe
	}
	// A credible suspicion deserves a warning when it is dropped. It is credible if its answers
	// overlap in time, if it survives a check, or if it ends without an answer that refutes it.
	remaining, credible := suspects, h.answersOverlap(suspects, latest(suspects).Since)
	checks := 0
	for ; remaining != nil && h.needsMoreChecks(checks, start); checks++ {
		asked := remaining
		if bounds.Agree { // keep asking cleared peers, so that their value histories have no gaps
			asked = filter(h.samples(), hasValue)
		}
		refuted := false
		for _, got := range h.recheck(ctx, h.peersToRecheck(ctx, checks, start, asked), probes) {
			if i := h.peers[got.Peer].index; !bounds.sameState(steady[i], got) {
				steady[i] = expect.Sample{} // the peer has changed, so it is no longer a suspect
				refuted = refuted || hasAnswered(got)
				h.setLatest(got, h.now())
			} else {
				h.updateHistory(got, h.now())
			}
		}
		remaining = bounds.counterexample(steady, since)
		if remaining != nil {
			h.suspicions.survived(checks+1, h.now()-start, func() record.Verdict {
				return h.violationVerdict(remaining, start, h.rule.describe(remaining, start))
			})
		}
		credible = credible || !refuted || remaining != nil
	}
	if remaining == nil && credible {
		h.suspicions.drop(checks, h.rule.describe(suspects, start), suspects)
	}
	return remaining
}

// confirmNamedRule confirms a suspected violation of a named rule, which is a function over all
// answers. The function may ignore a part of an answer, such as a clock, so a changed answer alone
// refutes nothing. Instead, the function must reject the answers again after each check. Every
// fourth check asks all peers, because some rules hold only for answers of the same moment.
func (h *stateInvariant) confirmNamedRule(ctx context.Context, suspicion record.Verdict) (found checkResult) {
	start, view := h.now(), h.samples()
	suspects := filter(view, hasAnswered)
	credible := h.answersOverlap(suspects, h.wrongSince)
	checks := 0
	for ; checks == 0 || found.wrong != "" && h.needsMoreChecks(checks, start); checks++ {
		names := h.peersToRecheck(ctx, checks, start, view)
		if checks%4 == 3 {
			names = h.rule.Peers
		}
		for _, got := range h.recheck(ctx, names, h.rule.Probes) {
			view[h.peers[got.Peer].index] = got
		}
		found = h.checker.check(ctx, view)
		if found.wrong != "" {
			h.suspicions.survived(checks+1, h.now()-start, func() record.Verdict { return suspicion })
		}
		credible = credible || !found.right // rejected again, or no result
	}
	for _, got := range view {
		h.setLatest(got, h.now())
	}
	if found.wrong == "" && credible {
		h.suspicions.drop(checks, suspicion.Summary, suspects)
	}
	return found
}

// latest returns the sample that has changed last.
func latest(samples []expect.Sample) expect.Sample {
	return slices.MaxFunc(samples, func(a, b expect.Sample) int { return cmp.Compare(a.Since, b.Since) })
}

// answersOverlap reports whether the answers of the suspects may have been true at once, for as
// long as the rule tolerates. since is the arrival time of the answer that began the violation.
// Each suspect must have answered after that question was sent. A clean handover has no overlap:
// the old leader last answered before the new one was asked.
func (h *stateInvariant) answersOverlap(suspects []expect.Sample, since time.Duration) bool {
	asked := since - h.peers[latest(suspects).Peer].latency
	return !slices.ContainsFunc(suspects, func(s expect.Sample) bool { return h.peers[s.Peer].heardAt <= asked+h.tolerance })
}

// needsMoreChecks reports whether n checks since a time are too few to confirm a suspicion at once.
func (h *stateInvariant) needsMoreChecks(n int, start time.Duration) bool {
	return n < mostChecks && (n < enoughChecks || h.now()-start < checkTime)
}

// peersToRecheck returns the suspects to ask in check n of a confirmation that began at start.
//
// The first check asks all suspects, so that the answers before and after it enclose a common
// moment. Later checks ask a random half. If the rule holds, then at any moment some suspect is not
// in its suspected state, and each check finds it with probability 1/2, however a token moves. A
// slow client has time for only a few checks, so each of those asks all suspects, after a random
// delay.
func (h *stateInvariant) peersToRecheck(ctx context.Context, n int, start time.Duration, suspects []expect.Sample) []string {
	if n == 0 {
		return peersOf(suspects)
	}
	timePerCheck := (h.now() - start) / time.Duration(n)
	if isFast := timePerCheck*enoughChecks <= slowCheckTime; isFast {
		return h.randomHalf(suspects)
	}
	_ = sleep.For(ctx, time.Duration(h.random.Int64N(int64(samplePause)))) // the check notices the end of ctx
	return peersOf(suspects)
}

// recheck returns new samples of some peers. It asks a peer again if it has only missed this
// answer. Otherwise, an occasional error or delay would end every confirmation.
func (s *sampler) recheck(ctx context.Context, names []string, probes Probes) (out []expect.Sample) {
	for try := 1; len(names) > 0; try++ {
		limit := s.answerTimeout(names)
		if s.rule.probe().Flush != "" {
			limit = max(limit, flushTime)
		}
		fresh := s.evaluator.SampleAll(ctx, limit, names, probes)
		names = nil
		for _, got := range fresh {
			if try < mostTries && s.mayAnswerNextTime(got) {
				names = append(names, got.Peer)
			} else {
				out = append(out, s.replaceFailedFlush(ctx, got))
			}
		}
	}
	return out
}

// replaceFailedFlush returns got, unless it is a Flush that failed. It then returns the state that
// the peer's events show, so that the failure does not refute a violation.
func (s *sampler) replaceFailedFlush(ctx context.Context, got expect.Sample) expect.Sample {
	if probe := s.rule.Probes[got.Peer]; probe.Flush != "" && !hasAnswered(got) {
		return s.evaluator.sample(ctx, got.Peer, probe, "")
	}
	return got
}

// mayAnswerNextTime reports whether a sample lacks the answer of a peer that may have one the next
// time: the peer is silent, or its command has only just begun to fail.
func (s *sampler) mayAnswerNextTime(got expect.Sample) bool {
	p := s.peers[got.Peer]
	justBegun := hasAnswered(p.lastNonSilent) || s.now()-p.lastNonSilent.Since < missTime
	return isSilent(got) || got.Presence == expect.Failed && p.answeredIn(got.Life) && justBegun
}

// randomHalf chooses at least one of the peers at random.
func (s *sampler) randomHalf(of []expect.Sample) (names []string) {
	for len(names) == 0 {
		for _, one := range of {
			if s.random.IntN(2) == 0 {
				names = append(names, one.Peer)
			}
		}
	}
	return names
}

// answerTimeout returns how long the answers of some peers may take.
func (s *sampler) answerTimeout(names []string) (limit time.Duration) {
	for _, name := range names {
		limit = max(limit, s.peers[name].answerTimeout())
	}
	return limit
}
