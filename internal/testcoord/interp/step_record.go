package interp

import (
	"cmp"
	"context"
	"errors"

	"peerlab.example/peerlab/internal/lib/sleep"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/crew"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// This file records how the steps of a stepRunner begin and end.

// begin makes s the current step. It counts as skipped until it runs.
func (f *stepRunner) begin(s *suite.Step) {
	f.step, f.names, f.trace, f.verdict, f.failure = s, nil, crew.Trace{}, record.Verdict{}, failureInfo{}
	f.rec = record.Step{
		File: s.File, Line: s.Line, Text: s.Text, Kind: s.Kind, Filter: s.Filter,
		Depth: f.depth, Round: f.round, Status: record.Skipped, Start: f.coord.Now(),
	}
	if section := f.coord.section.Load(); section != nil {
		f.rec.Section = section.Title
	}
}

// timeLimit is the kind of a step that the timeout of the suite, or of its cleanup, has cut off.
const timeLimit record.FailureKind = "time-limit"

// end records the end of the current step, and reports whether the run can continue. It continues
// after a step that passed, and also after an inconclusive one, because later steps may find what
// is wrong. That leniency does not apply to a line typed at the prompt, or to a step whose result
// later steps need.
func (f *stepRunner) end(ctx context.Context, err error) bool {
	s := &f.rec
	s.Duration = f.coord.Now() - s.Start
	s.Details, s.Outputs = f.trace.Details, f.trace.Outputs
	s.Status, err = statusOf(ctx, err)
	if err != nil {
		s.Err = err.Error()
	}
	if v, ok := errors.AsType[*record.Verdict](err); ok {
		f.verdict = *v
	}
	s.Set(f.verdict) // copies its result, details and warnings
	if s.Status == record.Failed {
		if sleep.TimedOut(ctx) && s.Result != record.CheckViolated {
			s.FailureKind = timeLimit
		}
		s.Explanation = f.coord.explain(f.failure, f.failedPeers())
		s.Hint = cmp.Or(f.initHint(), f.coord.MissingFileHint(s.Peers, f.failureText()), s.Hint)
		s.Details = append(s.Details, f.waits()...)
	}
	f.write(record.Change{Step: s})
	f.coord.evaluator.Wake() // the step may have changed a state that an invariant samples
	atPrompt := f.onLiveChange != nil
	return err == nil || s.OnlyInconclusive && !atPrompt && !f.failure.blocksRun
}

// statusOf returns the status of a step that has returned err, and the error to show for it. A step
// counts as skipped if another one is to blame.
func statusOf(ctx context.Context, err error) (record.Status, error) {
	interrupted := ctx.Err() != nil && !sleep.TimedOut(ctx)
	_, jobFailed := errors.AsType[failedJobs](err)
	switch {
	case err == nil:
		return record.Passed, nil
	case interrupted && errors.Is(context.Cause(ctx), crew.ErrOtherStepFailed):
		return record.Skipped, crew.ErrOtherStepFailed
	case interrupted:
		return record.Failed, errors.New("interrupted")
	case jobFailed: // "wait" has found a failed background step, which counts as the failure
		return record.Skipped, err
	}
	return record.Failed, err
}

// skip records steps that are skipped after a failure.
func (f *stepRunner) skip(steps []*suite.Step) {
	for _, s := range steps {
		f.begin(s)
		if section, ok := s.Action.(*suite.Section); ok {
			f.coord.beginSection(section.Title)
		} else {
			f.skipStep("")
		}
	}
}

// skipStep records the current step or block as skipped. why may be empty. A block then gets no
// entry of its own, but the steps in it do.
func (f *stepRunner) skipStep(why string) {
	f.rec.Err = why
	if len(f.step.Body) == 0 {
		f.write(record.Change{Step: &f.rec})
		return
	}
	if why != "" {
		f.write(record.Change{Block: &f.rec})
	}
	f.nested().skip(f.step.Body)
}

// write adds a change to the record of the run. For lines typed at the interactive prompt, it
// passes the change to f.onLiveChange instead.
func (f *stepRunner) write(c record.Change) {
	if f.onLiveChange == nil {
		f.coord.opt.Book.Write(c)
		return
	}
	if c.Step != nil {
		s := *c.Step // a copy, because the stepRunner changes it later
		c.Step = &s
	}
	f.onLiveChange(c)
}
