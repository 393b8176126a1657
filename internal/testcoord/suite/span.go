package suite

import (
	"context"
	"errors"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/crew"
	"peerlab.example/peerlab/internal/testcoord/fault"
	"peerlab.example/peerlab/internal/testcoord/rule"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// Span is how long faults go on: "for D" or "between steps".
type Span struct {
	For     words.Value[time.Duration]
	Between bool
	// Spelled has "for D" or "between steps" as the suite spells them.
	Spelled string
}

// span parses "for D" or "between steps". step is how the line begins.
func (p *parser) span(given words.Given, step string, s *Span) error {
	s.Spelled, s.Between = given.Spelled(optFor, optBetween), given.Has(optBetween)
	switch {
	case s.Spelled == "":
		return words.Wrong(p.current.Col(len(p.current.Words)), "", "%s must end: %s for 30s", strings.TrimPrefix(step, "lab "), step)
	case !s.Between:
		return given.Duration(optFor, 1, &s.For)
	case given.Has(optFor):
		return words.Wrong(given[optFor].Col(0), "", `the line already says "between steps"`)
	}
	return p.between(given[optBetween])
}

// play runs a step that begins faults and ends them again.
func (f *flow) play(ctx context.Context, s Span, limits Limits, source fault.Source) error {
	surveyor := f.coord.judge.NewSurveyor()
	span := fault.Span{Place: f.step.Place, Length: s.For.V, Limits: f.limits(limits, surveyor), Begun: f.begun}
	_, span.Deliberate = f.step.Action.(*Outage)
	if s.Between {
		span.Gate = f.coord.between.Gate
	}
	played, err := f.coord.faults.Play(ctx, span, source)
	if n := len(played.Faults); n > 0 {
		f.trace.Detail("%s, listed with -v", phrase.Counted(n, "fault"))
		lines := phrase.Each(played.Faults, record.TimedFault.String)
		f.trace.Outputs = []record.Output{{Peer: "fault", Lines: lines, After: 1}}
	}
	if check, ok := errors.AsType[*rule.CheckError](err); ok { // the function of the rule after "keeping" has failed
		return &crew.Failure{Msg: check.Message, Details: check.Details()}
	}
	f.warn(surveyor.Gaps())
	return f.conclude(played, err)
}
