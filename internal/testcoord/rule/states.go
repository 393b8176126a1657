package rule

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/expect"
	"peerlab.example/peerlab/internal/valuetext"
)

// This file evaluates rules about the current state of the peers, such as "at most 1 of all answer
// role = leader" or "all agree on member count". It works in rounds, each with one sample per peer.
// awaitSamples waits until a rule is true, and holdSamples checks that it stays true.
//
// A peer is silent if it runs but has not answered, and absent if it is dead or frozen. Silence
// that an active fault explains is excused. A peer can also answer without a usable value: its
// command fails (Failed), or the answer is empty (Lacking) or cannot be compared (Unfit).

// awaitSamples samples the peers until the rule is met or ctx ends. found is the common value, or
// the peers at which the condition is true.
func (ev *Evaluator) awaitSamples(ctx context.Context, r *Rule) (found []string, v record.Verdict) {
	s, met := ev.newSampler(r), false
	err := s.await(ctx, func() bool {
		found, met = r.met(s.samples())
		return !met || s.awaitsValues()
	})
	if met && r.Most < len(r.Peers) { // it may be true at a peer that could not be asked
		err = cmp.Or(err, s.errIfAnyCannotRun())
	}
	if !met {
		r.missingValues = s.missingValues()
	}
	samples := s.samples()
	present := filter(samples, func(s expect.Sample) bool { return s.Presence != expect.Absent })
	kind := r.kindOfUnmet(samples)
	hasOnlyMaximum := !r.Agree && r.Least == 0
	switch lost := ev.countLostEvents(r); {
	case err != nil:
		return nil, record.Undecided.Verdict("%v", err)
	case lost > 0:
		return nil, record.LostEvents(lost)
	case met:
		if r.Agree && present[0].Exact != present[0].Value {
			r.ExactValue = present[0].Exact
		}
		return found, record.Verdict{Result: record.CheckPassed}
	// Too few peers took part for the rule to be either true or false.
	case r.Agree && len(present) < 2, hasOnlyMaximum && !s.answered && !r.dependsOnSilent(samples):
		v = record.InconclusiveVerdict("too few peers answered within " + r.Limit.String())
	case r.Agree && !s.answered:
		v = kind.Verdict("too few peers returned a value within %s", r.Limit)
	case r.Agree:
		v = kind.Verdict("the peers did not agree within %s", r.Limit)
		v.Summary += firstDifference(samples)
		s.explainMoving(&v)
	default:
		who := cmp.Or(shortList(peersOf(filter(samples, isTrue))), "no peer")
		v = kind.Verdict("timed out after %s; %s had %s", r.Limit, who, r.Condition)
	}
	if silent := peersOf(filter(samples, isSilent)); len(silent) > 0 {
		v.Summary += "; no answer from " + shortList(silent)
	}
	v.Details = describeAll(samples)
	return nil, v
}

// notNow is the value of blockedSince and wrongSince while their condition is false.
const notNow time.Duration = -1

// stateInvariant checks a sampled rule that must stay true, as in "invariant RULE" and "expect …
// always D".
//
// It fails the rule for a confirmed violation (see confirm.go), for diverged values (see
// divergence.go), or because running peers stop giving values. It passes only if at least one round
// has really tested the rule. Otherwise a system that never answers would pass.
type stateInvariant struct {
	*sampler
	bounds       Bounds        // the rule's bounds; an invariant's minimum applies only once reached
	tolerance    time.Duration // how long the rule may be violated
	testedRounds int           // the number of rounds that have put the rule to the test
	// blockedSince is the time since which the result has depended on peers that do not answer. It
	// is negative while that is not so.
	blockedSince time.Duration
	verdict      record.Verdict // has no result while the rule holds

	// allAnswered is set once all peers have answered in the same round. That rules out a command
	// that only the leader answers.
	allAnswered bool

	suspicions unconfirmedViolations
	hang       hangState

	// These fields are only for "agree on". differed is set once the peers had no value in common.
	// tooFast counts the rounds in which values changed too fast to compare, and tooFastPeers lists
	// the peers concerned.
	differed     bool
	tooFast      int
	tooFastPeers []string
	// tooFastSince is the time of the first such round since the peers last agreed, or 0.
	tooFastSince time.Duration

	// Only named rules use these. wrongSince is negative unless the function rejects the answers.
	checker    *namedRuleChecker
	wrongSince time.Duration
}

// holdSamples samples the peers until over is closed, and then once more.
func (ev *Evaluator) holdSamples(ctx context.Context, r *Rule, over <-chan struct{}) record.Verdict {
	h := &stateInvariant{
		sampler: ev.newSampler(r), bounds: r.Bounds, checker: &namedRuleChecker{probe: r.probe()},
		blockedSince: notNow, wrongSince: notNow,
	}
	h.deadline = ev.peers.Now() + r.Limit - time.Nanosecond // the last instant of the period
	if r.isInvariant() {
		h.wake, h.tolerance, h.deadline = ev.newWake(), r.Limit, forever
		h.bounds.Least = 0 // peers need time to start, so checkRound restores it later
		if r.Agree {
			h.tolerance = r.grace()
		}
	}
	err := h.run(ctx, over, func() bool {
		switch {
		case h.verdict.Result == record.CheckViolated:
		case r.Named:
			h.checkNamedRule(ctx)
		default:
			h.checkRound(ctx)
		}
		return h.checker.err == nil && h.needsAnotherRound()
	})
	if h.verdict.Result != record.CheckViolated && h.suspicions.lasted() {
		h.verdict = h.suspicions.longest
	}
	if ctx.Err() == nil {
		h.noteMissingValues(h.missingValues()) // for the warnings of the rule
	}
	v := h.conclude(cmp.Or(h.checker.err, err))
	if h.verdict.Result != record.CheckViolated { // a real violation makes these warnings redundant
		v.Warnings = slices.Concat(v.Warnings, h.tooFastWarnings(), h.suspicions.warnings())
	}
	return v
}

// conclude returns the verdict after the last round. err is why the rounds have ended early, or
// nil.
func (h *stateInvariant) conclude(err error) record.Verdict {
	r := h.rule
	if !r.countsPeers() || r.Most < len(r.Peers) {
		err = cmp.Or(err, h.errIfAnyCannotRun())
	}
	switch lost := h.evaluator.countLostEvents(r); {
	case lost > 0: // even a violation may be only the effect of that
		return record.LostEvents(lost)
	case h.verdict.Result != "":
		return h.verdict
	case err != nil:
		return undecided(err)
	case h.blockedSince >= 0 && !h.silenceIsExcused():
		return h.noAnswerVerdict()
	case len(h.failingPeers()) > 0 && (r.Agree || h.answered):
		return h.noValueVerdict()
	// If nobody has answered, faults of any kind are an excuse, not only those of the network.
	case len(h.unexplained(h.faults(), h.failingPeers())) > 0:
		return h.noValueVerdict()
	case h.testedRounds == 0:
		return h.inconclusiveVerdict()
	}
	basis := fmt.Sprintf("based on %d of %s", h.testedRounds, phrase.Counted(h.rounds, "sample"))
	if lacking := phrase.Without(h.peersWithoutValue(), peersOf(h.valueless())); len(lacking) > 0 { // addWarnings names the others
		basis += "; no value at " + shortList(lacking)
	}
	return record.Verdict{Result: record.CheckPassed, Basis: basis, Warnings: h.hangWarnings()}
}

// checkRound looks for a violation in the latest samples.
func (h *stateInvariant) checkRound(ctx context.Context) {
	samples, now, r := h.samples(), h.now(), h.rule
	h.allAnswered = h.allAnswered || len(filter(samples, hasAnswered)) == len(samples)
	_, met := r.met(samples)
	exercised := r.isExercised(samples) // the rule is not just vacuously true
	if exercised {
		h.bounds = r.Bounds
	}
	tested := !h.noteBlocked(samples) && (exercised || met && !r.isInvariant())
	// A violation must have outlasted the tolerance, and have begun within the rule's period.
	if against := h.confirm(ctx, min(now-h.tolerance, h.deadline)); against != nil {
		h.verdict = h.violationVerdict(against, now, r.describe(against, now))
		return
	}
	if r.Agree && exercised {
		tested = h.checkDivergence() && tested
	}
	if tested {
		h.testedRounds++
	}
	// Peers that stay silent cannot satisfy "at least". For other rules, silence only means fewer
	// tested rounds.
	blockedTooLong := h.blockedSince >= 0 && now > h.blockedSince+h.tolerance+questionTimeout
	if h.verdict.Result == "" && blockedTooLong && h.bounds.tooFewTrue(samples) {
		h.verdict = h.noAnswerVerdict()
	}
}

// noteBlocked updates blockedSince, and reports whether the result depends on peers that have not
// answered.
func (h *stateInvariant) noteBlocked(samples []expect.Sample) bool {
	switch {
	case !h.bounds.dependsOnSilent(samples):
		h.blockedSince = notNow
	case h.blockedSince < 0:
		h.blockedSince = h.now()
	default:
		h.noteHang(samples)
	}
	return h.blockedSince >= 0
}

// followViolation is how long sampling continues after a violation, to record how long it lasts.
const followViolation = 250 * time.Millisecond

// retryTimeout is enough time for an open question to be cancelled, and for the next one to get an
// answer.
const retryTimeout = questionTimeout + time.Second

// needsAnotherRound reports whether to keep sampling: until the period is over, and then for as
// long as late answers could change the verdict.
func (h *stateInvariant) needsAnotherRound() bool {
	r, now := h.rule, h.now()
	holdsSoFar := h.verdict.Result == ""
	switch {
	case h.verdict.Result == record.CheckViolated: // further rounds only show how long it lasts
		stillViolated := now < h.verdict.At+followViolation && len(filter(h.samples(), isTrue)) > r.Most
		return !r.Agree && (stillViolated || r.isInvariant() && !h.over)
	case !h.over:
		return holdsSoFar || r.isInvariant()
	case !h.heardSinceOver():
		return true
	case h.blockedSince >= 0 && holdsSoFar && !h.silenceIsExcused() && now < h.end+retryTimeout:
		return true
	case holdsSoFar && h.awaitsValues():
		return true
	}
	// A violation that has begun gets its time to end.
	violating := h.wrongSince >= 0 || h.bounds.counterexample(h.samples(), now) != nil
	patience := max(samplePause, h.answerTimeout(peersOf(filter(h.samples(), hasAnswered))))
	return h.tolerance > 0 && now <= h.end+h.tolerance+patience && violating
}

// awaitsValues reports whether peers that lack a value after the end of the rule get more time for
// one.
func (h *stateInvariant) awaitsValues() bool {
	late, failing := h.now()-h.end, h.failingPeers()
	if h.evaluator.Strict && len(h.missingValues()) > 0 || slices.ContainsFunc(failing, h.lostValue) {
		return late < max(retryTimeout, h.tolerance)
	}
	return len(failing) > 0 && late < questionTimeout
}

// lostValue reports whether a peer has had a value to agree on, and now answers that it has none.
func (h *stateInvariant) lostValue(s expect.Sample) bool {
	return h.rule.Agree && s.Fit == expect.Lacking && h.peers[s.Peer].progress == everHadValue
}

// silenceIsExcused reports whether the rule may pass although some peers do not answer at its end.
// If faults explain their silence, they are ignored like frozen peers.
func (h *stateInvariant) silenceIsExcused() bool {
	if h.testedRounds == 0 || h.bounds.tooFewTrue(h.samples()) {
		return false
	}
	return len(h.unexplained(h.faults(), filter(h.samples(), isSilent))) == 0
}

func (h *stateInvariant) faults() record.Faults { return h.evaluator.book.ActiveFaults(h.now()) }

// unexplained returns the samples of those peers whose silence the faults do not explain.
func (h *stateInvariant) unexplained(faults record.Faults, samples []expect.Sample) []expect.Sample {
	explains := h.evaluator.silenceExplainer(faults, h.rule.Peers)
	return filter(samples, func(s expect.Sample) bool { return !explains(s.Peer) })
}

// failingPeers returns the peers whose lack of a value fails the rule even in a suite that is not
// strict. That is so if the result depends on their value, and no fault excuses them. After the end
// of the rule, they get as much time to answer as silent peers.
func (h *stateInvariant) failingPeers() []expect.Sample {
	r, lacking := h.rule, h.withoutValue()
	switch {
	case len(lacking) == 0:
		return nil
	// These rules need a value from every peer, so only network faults are an excuse.
	case r.Named || r.Each || r.Agree && !r.isInvariant():
		return h.unexplained(h.faults().OfNetwork(), lacking)
	case h.testedRounds == 0 || r.probe().Question == "":
		return nil
	case r.Agree:
		undecided := func(s expect.Sample) bool { return s.Fit == expect.Lacking && !h.lostValue(s) }
		return h.unexplained(h.faults(), slices.DeleteFunc(lacking, undecided))
	// If the condition were true at the peers without a value, it would be true at too many.
	case h.allAnswered && len(filter(h.samples(), isTrue))+len(lacking) > r.Most:
		return h.unexplained(h.faults(), filter(lacking, func(s expect.Sample) bool { return s.Fit != expect.Unfit }))
	}
	return nil
}

// withoutValue returns the running peers that have had no value since before the end of the rule.
func (h *stateInvariant) withoutValue() []expect.Sample {
	othersHave := h.rule.Agree && h.testedRounds > 0 && slices.ContainsFunc(h.samples(), hasValue)
	return filter(h.samples(), func(s expect.Sample) bool {
		empty := hasAnswered(s) && !hasValue(s)
		unusable := s.Presence == expect.Failed || valuetext.Incomplete(s.Value)
		return h.evaluator.isRunning(s.Peer) && s.Since <= h.deadline && (unusable || empty && othersHave)
	})
}

func (h *stateInvariant) noValueVerdict() record.Verdict {
	v := noValue(h.failingPeers(), h.samples())
	if h.rule.Agree {
		v.Summary = "the peers do not agree: " + v.Summary
	}
	return v
}

// noValue returns the verdict for peers that lack a value at the end of a check.
func noValue(lacking, shown []expect.Sample) record.Verdict {
	v := noAnswer.Verdict("there is no value at %s", shortList(peersOf(lacking)))
	v.Details, v.Evidence = describeAll(shown), &record.Evidence{Peers: peersOf(lacking)}
	return v
}

func (h *stateInvariant) noAnswerVerdict() record.Verdict {
	samples := h.samples()
	silent := peersOf(filter(samples, isSilent))
	v := record.Undecided.Verdict("no answer from %s since %s, so this cannot be checked",
		shortList(silent), record.Seconds(h.blockedSince))
	v.Kind, v.Details, v.Evidence = noAnswer, describeAll(samples), &record.Evidence{Peers: silent}
	return v
}

// inconclusiveVerdict returns the verdict for a rule that no round has tested. That is a failure if
// a step required the condition at some peers, and otherwise inconclusive.
func (h *stateInvariant) inconclusiveVerdict() record.Verdict {
	r := h.rule
	why, help := "no peer ever had "+r.probedCondition(), ""
	switch {
	case h.checker.resultless:
		return h.checker.inconclusiveVerdict()
	case h.differed:
		why, help = "the peers were never observed to agree", movingHelp
	case r.Agree:
		why = "no two peers had a value at the same time"
	case !h.answered:
		why = "no peer answered"
	case r.Named:
		why = "the rule was never satisfied while all running peers answered"
	case r.Least > 1:
		why = fmt.Sprintf("no %d peers ever had %s at the same time", r.Least, r.Condition)
	}
	v := record.InconclusiveVerdict(why)
	v.Details, v.Help = describeAll(h.samples()), help
	if !r.isInvariant() && r.Least > 0 {
		v.Result, v.Kind, v.Summary = record.CheckViolated, tooFewPeers, why // it had to be true from the start
	}
	return v
}

// peersWithoutValue returns the peers that ran but never answered, or that have no value at the
// end.
func (h *stateInvariant) peersWithoutValue() []string {
	lacks := phrase.In(peersOf(h.withoutValue()))
	return slices.DeleteFunc(slices.Clone(h.rule.Peers), func(name string) bool {
		ranWithoutAnswer := h.peers[name].progress == everRan
		return !lacks(name) && !ranWithoutAnswer
	})
}

// hangWarnings returns the warning for peers that hang at the end, or did so before.
func (h *stateInvariant) hangWarnings() []record.Warning {
	if silent := peersOf(filter(h.samples(), isSilent)); len(silent) > 0 && h.blockedSince >= 0 {
		const text = "no answer from %s since %s; check the log for a hang"
		return []record.Warning{record.Silent.At(silent, text, shortList(silent), record.Seconds(h.blockedSince))}
	}
	if h.hang.warning != nil {
		return []record.Warning{*h.hang.warning}
	}
	return nil
}
