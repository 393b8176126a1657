package rule

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/expect"
)

// This file checks "agree on" for values that keep changing. A peer that lags has the same values
// as the others, a little later. A peer that has diverged or is stuck has no value in common with
// them during the rule's grace period, which is the time that peers get to catch up. A window is
// the list of one peer's values during that period. A peer with a watch reports changes by itself
// instead of being polled.

const (
	// counterSteps is how often a number must have grown to be a counter. A hash may grow by
	// chance.
	counterSteps = 5

	// movingHelp is the advice of inconclusiveVerdict if the peers were never seen to agree.
	movingHelp = "let the values settle, or compare a counter, or events with an index: " +
		"agree on event committed value per index"
)

// historyComparison is the result of comparing the peers' values over the grace period.
type historyComparison struct {
	from    time.Duration // the start of the windows
	windows []valueWindow // of the peers that have a value
	// together is set if all peers are linked, directly or through others, by values that they have
	// had in common.
	together bool
	// apart is nil, or lists one peer followed by those that had no link to it during the whole
	// grace period.
	apart []valueWindow
}

// compare compares the peers' values over the grace period before their latest answers.
func (s *sampler) compare() (c historyComparison) {
	valued, until := filter(s.samples(), hasValue), s.now()
	for _, got := range valued {
		p := s.peers[got.Peer]
		heard := p.heardAt
		// A watching peer would have reported a change within its usual latency, so its value was
		// still current that long ago.
		if p.isWatching(s.now()) && !p.inFlight() {
			heard = max(heard, s.now()-p.latency)
			s.updateHistory(got, heard)
		}
		until = min(until, heard-p.latency) // an answer may show the state when its question was sent
	}
	c.from = min(until-s.rule.grace(), s.deadline) // a window must reach into the rule's period
	c.windows = phrase.Each(valued, func(got expect.Sample) valueWindow { return s.peers[got.Peer].history.window(got, c.from) })
	c.together = !differ(valued)
	if c.together {
		return c
	}
	// Start from a peer whose window covers the whole grace period, or else from the first peer.
	firstWhole := slices.IndexFunc(c.windows, func(one valueWindow) bool { return one.whole })
	first := c.windows[max(0, firstWhole)]
	rest := unlinked(first, c.windows)
	c.together = len(rest) == 0
	rest = slices.DeleteFunc(rest, func(one valueWindow) bool { return !one.whole })
	if len(rest) > 0 {
		c.apart = append([]valueWindow{first}, rest...)
	}
	return c
}

// unlinked returns the peers that have no value in common with the first one, not even by way of
// others.
func unlinked(first valueWindow, all []valueWindow) []valueWindow {
	rest := slices.Clone(all)
	for linked := []valueWindow{first}; len(linked) > 0 && len(rest) > 0; linked = linked[1:] {
		meets, others := linked[0].sharesValueFunc(), []valueWindow(nil)
		for _, one := range rest {
			if meets(one) {
				linked = append(linked, one)
			} else {
				others = append(others, one)
			}
		}
		rest = others
	}
	return rest
}

// divergedPeers returns the samples that prove a divergence, or nil. Peers that are apart prove
// nothing if their values change so fast that sampling may have missed the common ones.
func (c historyComparison) divergedPeers(grace time.Duration) []expect.Sample {
	if c.apart == nil {
		return nil
	}
	// followed is set if sampling has seen every value of every peer. All peers count, because
	// those that copy from a fast one may each skip different values. Without that, only a constant
	// value or two counters give proof.
	hasGaps := func(one valueWindow) bool { return !one.sawEveryValue(grace / 2) }
	followed := !slices.ContainsFunc(c.windows, hasGaps)
	first := c.apart[0]
	proof := []expect.Sample{first.Sample}
	for _, other := range c.apart[1:] {
		oneIsConstant := !first.isChanging() || !other.isChanging()
		bothAreCounters := min(first.increases, other.increases) >= counterSteps
		if followed || oneIsConstant || bothAreCounters {
			proof = append(proof, other.Sample)
		}
	}
	if len(proof) < 2 {
		return nil
	}
	return proof
}

func peersOfWindows(all []valueWindow) []string {
	return phrase.Each(all, func(one valueWindow) string { return one.Peer })
}

// checkDivergence sets the verdict if the recent values prove a divergence. It reports whether they
// show instead that all peers are together.
func (h *stateInvariant) checkDivergence() (together bool) {
	c := h.compare()
	h.differed = h.differed || !c.together
	switch proof := c.divergedPeers(h.rule.grace()); {
	case slices.ContainsFunc(proof, h.mayHang):
		h.forceAsking()
	case proof != nil:
		each := phrase.Each(proof, func(s expect.Sample) string { return s.Peer + " had " + record.Quoted(s.Value) })
		h.verdict = h.violationVerdict(proof, h.now(), fmt.Sprintf("at %s %s, and they have had no value in common since %s",
			record.Seconds(h.now()), shortList(each), record.Seconds(c.from)))
	case c.apart != nil:
		h.tooFast++
		h.tooFastSince = cmp.Or(h.tooFastSince, h.now())
		h.tooFastPeers = append(h.tooFastPeers, phrase.Without(peersOfWindows(c.apart), h.tooFastPeers)...)
	case c.together:
		h.tooFastSince = 0
	}
	return c.together
}

// mayHang reports whether a sample counts as current only because the peer's watch has reported no
// change. A peer that hangs reports none either, so it must be polled before its value counts as
// stuck.
func (s *sampler) mayHang(got expect.Sample) bool {
	p := s.peers[got.Peer]
	return p.isWatching(s.now()) && !p.inFlight() && p.heardInRound < s.rounds
}

// tooFastWarnings returns the warning for the rounds in which the values were apart, but changed
// too fast to evaluate.
func (h *stateInvariant) tooFastWarnings() []record.Warning {
	if h.tooFast == 0 {
		return nil
	}
	slices.Sort(h.tooFastPeers)
	warning := record.Uncompared.At(h.tooFastPeers,
		"in %s, the values at %s changed too fast between samples to tell lag from divergence; lower the write rate",
		phrase.Counted(h.tooFast, "sample"), shortList(h.tooFastPeers))
	if h.tooFastSince > 0 && h.now()-h.tooFastSince > h.rule.grace() { // they were never seen to agree again
		warning = warning.FailsStrict(expect.Uncomparable)
	}
	return []record.Warning{warning}
}

// explainMoving adds a warning and advice if the peers that did not agree may only be lagging.
func (s *sampler) explainMoving(v *record.Verdict) {
	c := s.compare()
	moving := peersOfWindows(slices.DeleteFunc(slices.Clone(c.windows), func(one valueWindow) bool { return !one.isChanging() }))
	if len(moving) > 0 && c.divergedPeers(s.rule.grace()) == nil {
		v.Help = "stop the load before this line, which waits until the values are equal"
		v.Warnings = append(v.Warnings, record.Uncompared.At(moving, "the values at %s were still changing", shortList(moving)))
	}
}
