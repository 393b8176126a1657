package interp

import (
	"context"
	"errors"
	"slices"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/lib/sleep"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/fault"
	"peerlab.example/peerlab/internal/testcoord/rule"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// runFaultSource runs a step that injects and heals faults over a span of time: chaos, churn, an
// outage or a "faults" block. source supplies the faults, and limits, such as "at most 1 down", can
// reject them. The span is either a duration or, with s.Between, the gaps between the other steps.
func (f *stepRunner) runFaultSource(ctx context.Context, s suite.Span, limits suite.Limits, source fault.Source) error {
	// keeping evaluates the limit "keeping RULE" before each fault.
	keeping := f.coord.evaluator.NewKeepingChecker()
	span := fault.Span{Place: f.step.Place, Length: s.For.V, Limits: f.limits(limits, keeping), Begun: f.signalStarted}
	if s.Between {
		span.Gate = f.coord.between.Gate
	}
	played, err := f.coord.faults.Play(ctx, span, source)
	f.coord.watched.addPlayed(f.step, played.Faults)
	if n := len(played.Faults); n > 0 {
		f.trace.Detail("%s, listed with -v", phrase.Counted(n, "fault"))
		lines := phrase.Each(played.Faults, record.TimedFault.String)
		f.trace.Outputs = []record.Output{{Peer: "fault", Lines: lines, After: 1}}
	}
	if f.rec.Style = played.Style; played.Style != nil {
		style := record.Output{Peer: "style", Lines: []string{played.Style.String()}, After: min(1, len(played.Faults))}
		f.trace.Outputs = slices.Insert(f.trace.Outputs, 0, style)
	}
	if check, ok := errors.AsType[*rule.CheckError](err); ok { // the function of the rule after "keeping" has failed
		return &record.Verdict{Summary: check.Message, Details: check.Details()}
	}
	warnings := keeping.Warnings(ctx)
	if err := f.applyFaultResult(played, err); err != nil {
		f.warn(warnings)
		return err
	}
	return f.warnOrFail(warnings)
}

// waitWithoutFaults lets the time of a span pass without faults.
func (f *stepRunner) waitWithoutFaults(ctx context.Context, s suite.Span) error {
	f.signalStarted()
	if s.Between {
		return nil
	}
	return sleep.For(ctx, s.For.V)
}
