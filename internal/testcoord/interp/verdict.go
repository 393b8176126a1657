package interp

import (
	"slices"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/expect"
	"peerlab.example/peerlab/internal/testcoord/fault"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// A verdict is the result of a check: passed, violated, inconclusive (there was nothing to check)
// or undecided (it could not be evaluated). This file turns verdicts into the results of steps and
// invariants.

// applyVerdict makes a verdict the result of the current step. It returns nil if the check passed,
// and otherwise the verdict as an error. In a strict suite, some warnings make the step fail.
func (f *stepRunner) applyVerdict(v record.Verdict) error {
	v = f.inconclusiveIfNoEffect(f.coord.applyStrict(v))
	f.coord.endChecks.noteQuestion(v) // an unanswered command is sent again at the end of the run
	if v.Result == record.CheckPassed {
		if v.Summary != "" {
			f.trace.Detail("%s", v.Summary)
		}
		f.verdict = v
		return nil
	}
	if v.Result == record.Inconclusive && f.step.Is(suite.ChangesLab|suite.SendsLoad) {
		f.coord.noEffectStep.Store(f.step)
	}
	// f.end takes the full verdict from the returned error, unless the step was interrupted.
	f.verdict = record.Verdict{Result: v.Result}
	f.failure.violatedAt, f.failure.evidence = v.At, v.Evidence
	return &v
}

// warn adds warnings to the step, apart from those of its verdict.
func (f *stepRunner) warn(warnings []record.Warning) {
	f.rec.Warnings = append(f.rec.Warnings, warnings...)
	f.trace.Details = append(f.trace.Details, record.WarningLines(warnings)...)
}

// inconclusiveIfNoEffect turns a failure for a missing event into an inconclusive result, if an
// earlier fault or workload had no effect. The peers may then have had no reason to log the event.
func (f *stepRunner) inconclusiveIfNoEffect(v record.Verdict) record.Verdict {
	noEffect := f.coord.noEffectStep.Load()
	if noEffect == nil || v.Kind != expect.MissingEvent {
		return v
	}
	v.Result, v.Kind = record.Inconclusive, ""
	v.Warnings = append(v.Warnings, record.Unconfirmed.At(nil, "this may have failed only because %q had no effect", noEffect.Text))
	return v
}

// nothingFailed reports whether no step or invariant has failed so far. Inconclusive checks do not
// count.
func (c *Coordinator) nothingFailed() bool {
	return !slices.ContainsFunc(c.Record().Failures(), func(s record.Step) bool { return !s.OnlyInconclusive })
}

// applyFaultResult makes the outcome of faults the result of the step.
func (f *stepRunner) applyFaultResult(out fault.StepResult, err error) error {
	for _, detail := range out.Details {
		f.trace.Detail("%s", detail)
	}
	f.warn(out.Warnings)
	if out.Verdict != nil {
		return f.applyVerdict(*out.Verdict)
	}
	return err
}

// recordInvariant completes entry, the record of an invariant, with its verdict, and writes it. If
// mayBeInconclusive is set, an inconclusive verdict counts as OK.
func (c *Coordinator) recordInvariant(entry record.Invariant, v record.Verdict, about checkTopic, mayBeInconclusive bool) {
	v = c.applyStrict(v)
	c.endChecks.noteQuestion(v)
	entry.Violations = v.Violations
	entry.Basis = v.Basis // such as "checked 20 results"
	v.Basis = ""          // or Set would repeat it in the details
	entry.Set(v)
	if len(v.Violations) == 0 {
		entry.Err = v.Summary
	}
	entry.OK = v.Result == record.CheckPassed || v.Result == record.Inconclusive && mayBeInconclusive
	if entry.OK {
		entry.OnlyInconclusive = false
	} else {
		entry.Explanation = c.explainInvariant(v, about)
	}
	c.opt.Book.Write(record.Change{Invariant: &entry})
}
