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
)

// This file evaluates named rules, as in "expect all satisfy NAME". Such a rule is a Go function or
// a jq expression that sees the answers of all peers together, and accepts (right) or rejects
// (wrong) them. awaitSatisfied waits until it accepts them, and checkNamedRule checks that it keeps
// doing so.

// In noResultHelp, "//" is the alternative operator of jq.
const noResultHelp = `an expression must return true for correct answers; if yours only lists violations, write: (…) // true`

// awaitSatisfied samples the peers until all that run have answers which satisfy the rule, or ctx
// ends.
func (ev *Evaluator) awaitSatisfied(ctx context.Context, r *Rule) (v record.Verdict) {
	s, c := ev.newSampler(r), &namedRuleChecker{probe: r.probe()}
	var found checkResult
	var lacking []expect.Sample
	err := s.await(ctx, func() bool {
		samples := s.samples()
		found = c.check(ctx, samples)
		lacking = filter(samples, func(got expect.Sample) bool { return !hasAnswered(got) && got.Presence != expect.Absent })
		keepWaiting := c.err == nil && (!found.right || len(lacking) > 0 || s.awaitsValues())
		return keepWaiting
	})
	if !s.answered { // perhaps no round has ended
		lacking = filter(s.samples(), func(got expect.Sample) bool { return got.Presence != expect.Absent })
	}
	switch {
	case err != nil || c.err != nil:
		return undecided(cmp.Or(c.err, err))
	case len(lacking) > 0:
		v = noAnswer.Verdict("timed out after %s; there is no answer from %s", r.Limit, shortList(peersOf(lacking)))
		v.Details = describeAll(lacking)
		if found.wrong != "" {
			v.Summary += ", and " + found.wrong
		}
	case found.right:
		return record.Verdict{Result: record.CheckPassed}
	case found.wrong != "":
		v = found.kind.Verdict("timed out after %s; %s", r.Limit, found.wrong)
	default:
		v = c.inconclusiveVerdict()
	}
	v.Evidence = &record.Evidence{Peers: r.Peers}
	return v
}

// inconclusiveVerdict returns the verdict for a function that never gave a result.
func (c *namedRuleChecker) inconclusiveVerdict() record.Verdict {
	if !c.resultless {
		return record.InconclusiveVerdict("no peer answered")
	}
	v := record.InconclusiveVerdict(expect.ErrNoResult.Error())
	v.Help = noResultHelp
	return v
}

// checkNamedRule looks for a violation of a named rule in the latest samples.
func (h *stateInvariant) checkNamedRule(ctx context.Context) {
	samples, now := h.samples(), h.now()
	if h.noteBlocked(samples) { // some running peer has not answered yet
		return
	}
	found := h.checker.check(ctx, samples)
	if found.wrong != "" && h.wrongSince == notNow {
		h.wrongSince = h.violationStart(ctx)
	}
	// The violation has lasted for longer than the rule tolerates. Peers answer at different
	// moments, so confirm it with more samples.
	if found.wrong != "" && h.wrongSince <= min(now-h.tolerance, h.deadline) {
		suspicion := h.namedRuleViolation(found)
		found = h.confirmNamedRule(ctx, suspicion)
		if found.wrong != "" {
			h.verdict = suspicion
			return
		}
	}
	if found.right {
		h.testedRounds++
	}
	samples = h.samples() // a confirmation may have got newer ones
	// The violation is over only if no missing answer could be hiding it.
	if !h.noteBlocked(samples) && found.wrong == "" && !slices.ContainsFunc(samples, h.mayAnswerNextTime) {
		h.wrongSince = notNow
	}
}

// violationStart returns the time since which the function has rejected the answers. That is
// normally when an answer last changed. This can be after the end of the rule's period (the
// deadline), if a peer is slow and the answers contain timestamps. If the answers from before the
// deadline are rejected too, violationStart returns the deadline.
func (h *stateInvariant) violationStart(ctx context.Context) time.Duration {
	since := latest(h.samples()).Since
	inTime := phrase.Each(h.rule.Peers, func(name string) expect.Sample { return h.peers[name].beforeDeadline })
	if since > h.deadline && h.checker.check(ctx, inTime).wrong != "" {
		return h.deadline
	}
	return since
}

// namedRuleViolation returns the verdict for the latest samples, which the function of the rule has
// rejected.
func (h *stateInvariant) namedRuleViolation(found checkResult) record.Verdict {
	at, peers := h.now(), peersOf(filter(h.samples(), hasAnswered))
	message := fmt.Sprintf("at %s %s", record.Seconds(at), found.wrong)
	if h.tolerance > 0 {
		message = fmt.Sprintf("since %s %s", record.Seconds(h.wrongSince), found.wrong)
	}
	v := record.Violated([]record.Violation{{Kind: found.kind, Message: message, At: at}})
	v.Evidence = &record.Evidence{Peers: peers}
	return v
}
