package record

import (
	"cmp"
	"slices"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
)

// Results returns the steps that have ended, and then the other results of the run in the form of
// steps: problems, invariants, and an interruption. Step.Outside tells these from real steps.
func (r *Run) Results() []Step {
	out := slices.Clone(r.Steps)
	for _, p := range r.Problems {
		out = append(out, p.Step())
	}
	for _, i := range r.Invariants {
		out = append(out, i.Step())
	}
	if r.Interrupted {
		why := CheckResult{Err: "the run was interrupted"}
		out = append(out, Step{Kind: outside, Text: "interrupted", Status: Failed, Start: r.Duration, CheckResult: why})
	}
	return out
}

// Failures returns the results that failed, in the order of their times. Later failures are often
// only consequences of the first. For the same reason, a crash or a panic comes before the steps
// that fail at the same moment.
func (r *Run) Failures() []Step {
	failed := slices.DeleteFunc(r.Results(), func(s Step) bool { return s.Status != Failed })
	rank := func(s Step) int {
		died := func(l Life) bool { return l.End == "died" && l.To == s.Start }
		if s.Outside() && (s.FailureKind.IsPanic() || slices.ContainsFunc(r.Lives, died)) {
			return 0
		}
		return 1
	}
	slices.SortStableFunc(failed, func(a, b Step) int {
		return cmp.Or(cmp.Compare(a.Start+a.Duration, b.Start+b.Duration), rank(a)-rank(b))
	})
	return failed
}

// outside is the kind of a result that is no step of the suite.
const outside StepKind = "outside"

// Outside reports whether s is a problem, an invariant or an interruption.
func (s Step) Outside() bool { return s.Kind == outside }

// Summary returns the text of the step and its error.
func (s Step) Summary() string {
	if s.Err == "" || s.Err == s.Text {
		return s.Text
	}
	return s.Text + ": " + s.Err
}

// Step returns the problem in the form of a step.
func (p Problem) Step() Step {
	return Step{
		Kind: outside, Text: p.Text, Status: Failed, Start: p.At,
		CheckResult: CheckResult{Err: p.Text, Details: p.Details, FailureKind: p.FailureKind}, Explanation: p.Explanation,
	}
}

// Step returns the invariant in the form of a step, with its violations and their proof.
func (i Invariant) Step() Step {
	s := Step{
		Kind: outside, File: i.File, Line: i.Line, Text: cmp.Or(i.Text, "invariant "+i.Name), Section: "invariants", Status: Passed,
		Start: i.Start, Duration: i.Duration, CheckResult: i.CheckResult, Explanation: i.Explanation,
	}
	if !i.OK {
		s.Status = Failed
	} else if i.Result == Inconclusive {
		s.Status = Skipped
	}
	if s.Details = slices.Clone(i.Details); i.Basis != "" {
		s.Details = append(s.Details, i.Basis)
	}
	for n, v := range i.Violations {
		if n == 0 {
			s.Err = v.Message
		} else {
			s.Details = append(s.Details, v.Message)
		}
		for _, o := range v.Operations {
			s.Details = append(s.Details, "    "+o.String())
		}
		for _, e := range v.Proof {
			s.Details = append(s.Details, "    "+phrase.Shorten(e.String()))
		}
	}
	return s
}

// FailureTime returns the time at which to pause a replay of the run, so that a debugging prompt
// shows its first failure. It returns 0 if that is unknown. The time can be long before the end of
// the failed step, because a workload checks its answers only when it ends. r may be nil.
func (r *Run) FailureTime() time.Duration {
	const margin = 200 * time.Microsecond // an event takes a moment to reach the record, and printed times are rounded
	if r == nil {
		return 0
	}
	switch failures := r.Failures(); {
	case len(failures) == 0:
		return 0
	case failures[0].LostAt != 0:
		return failures[0].LostAt + margin
	case failures[0].Moment != 0:
		return failures[0].Moment + margin
	default:
		return failures[0].Start + failures[0].Duration
	}
}
