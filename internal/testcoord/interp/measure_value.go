package interp

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/measure"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/expect"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// runMeasureValue runs "measure NAME of VALUE", which samples a command or a metric once at each
// peer. Without any value, the step is inconclusive, unless faults have taken the peers down.
func (f *stepRunner) runMeasureValue(ctx context.Context, v *suite.MeasureValue) error {
	defer f.coord.measuring.begin(v.Name)()
	f.signalStarted()
	m, excused, _, err := f.takeValue(ctx, v)
	if err != nil {
		return err
	}
	f.coord.addMeasure(m)
	if excused {
		f.trace.Detail("%s", m)
		return nil
	}
	if m.Count == 0 {
		return f.applyVerdict(record.InconclusiveVerdict(m.Why))
	}
	verdict := record.CheckPassed.Verdict("%s", m)
	verdict.Warnings = m.Warnings
	return f.applyVerdict(verdict)
}

// takeValue samples the peers of the current step. excused is set if there is no answer only
// because faults have taken peers down. silent has the running peers that gave no answer.
func (f *stepRunner) takeValue(
	ctx context.Context, v *suite.MeasureValue,
) (m record.Measure, excused bool, silent []expect.Sample, err error) {
	probes, err := f.coord.bindProbes(v.Probe, f.names, f.vars)
	if err != nil {
		return m, false, nil, err
	}
	away := f.coord.peersDownByFault(f.names)
	answers := f.coord.evaluator.SampleAll(ctx, f.coord.opt.StepTimeout, phrase.Without(f.names, away), probes)
	away = append(away, f.coord.peersDownByFault(f.names)...) // a fault may have begun meanwhile
	var marks []measure.Mark
	isAway := phrase.In(away)
	for _, s := range answers {
		switch {
		case s.Presence == expect.Answered:
			marks = append(marks, measure.Mark{Peer: s.Peer, At: f.coord.Now(), Text: s.Value})
		case s.Presence != expect.Absent && !isAway(s.Peer):
			silent = append(silent, s)
		}
	}
	m = measure.Values(measure.Scope{Name: v.Name, Peers: f.names}, record.Unitless, marks)
	m.LeftOut.Add("peers that were down", len(f.names)-len(marks)-len(silent))
	answered := phrase.Each(marks, func(mark measure.Mark) string { return mark.Peer })
	asked := slices.Concat(answered, phrase.Each(silent, peerOfSample))
	explainLack(&m, asked, silent)
	if m.Count > 0 { // otherwise the step is inconclusive
		m.Warnings = f.coord.warnOfMissingValues(m.Warnings, append(voidAnswers(answers, m), silent...), f.names)
	}
	excused = len(asked) == 0 && len(away) > 0
	return m, excused, silent, context.Cause(ctx)
}

// voidAnswers returns the answers that hold no real value, such as null. It leaves out a null that
// m has counted, as it does when the other answers are lists and null means an empty one.
func voidAnswers(answers []expect.Sample, m record.Measure) []expect.Sample {
	measured := byPeer(m.Samples)
	return slices.DeleteFunc(slices.Clone(answers), func(s expect.Sample) bool {
		_, counted := measured[s.Peer]
		isCountedNull := s.Fit == expect.Lacking && counted
		return !s.Void || isCountedNull
	})
}

// explainLack notes in m which of the asked peers have no value, with the answer of one as an
// example.
func explainLack(m *record.Measure, asked []string, silent []expect.Sample) {
	why := "none of the selected peers is running"
	if len(silent) > 0 {
		why = fmt.Sprintf("%s: %s", silent[0].Peer, silent[0].Seen)
	}
	if m.Count == 0 {
		m.Why = cmp.Or(m.Why, why)
		return
	}
	for _, warning := range measure.Lacking(asked, m.Samples) {
		if len(silent) > 0 {
			warning.Text += "; " + why
		}
		warning.Kind = record.Silent // this kind makes a later "expect measure" fail
		m.Warnings = append(m.Warnings, warning)
	}
}

func peerOfSample(s expect.Sample) string { return s.Peer }
