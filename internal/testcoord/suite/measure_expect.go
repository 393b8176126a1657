package suite

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/measure"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/expect"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// ExpectMeasure is "expect measure NAME QUANTILE OP D".
type ExpectMeasure struct {
	Measure  *expect.Measure
	Quantile string
	Op       string
	// Want is a duration in nanoseconds, or a rate.
	Want  words.Value[float64]
	Shown words.Value[string]
}

func (p *parser) expectMeasure(l words.Line) (any, error) {
	names := p.measureNames()
	e := &ExpectMeasure{Shown: l.Shown()}
	l = l.After(1)
	if len(names) == 0 {
		return nil, words.Wrong(l.Col(0), "", "no line before this defines a measure, such as: measure join from joined to message")
	}
	if err := cmp.Or(l.OneOf("a measure of an earlier line", names), l.After(1).OneOf("a quantile", measure.Statistics)); err != nil {
		return nil, err
	}
	e.Measure, e.Quantile = p.suite.Measures[slices.Index(names, l.First())], l.Words[1].Text
	var err error
	if e.Op, err = l.After(2).Operator("expect measure join p95 < 2s"); err != nil {
		return nil, err
	}
	e.Want, err = words.Check(l.After(3), func(l words.Line) (float64, error) {
		if e.Measure.Unit != record.Nanoseconds {
			n, err := l.Float(0, false)
			return n.V, err
		}
		d, err := l.Duration(0)
		return float64(d.V), err
	})
	return e, cmp.Or(err, l.Ends(4))
}

func (a *ExpectMeasure) run(ctx context.Context, f *flow) error {
	if err := f.coord.measuring.await(ctx, a.Measure.Name); err != nil {
		return err
	}
	run := f.coord.Record()
	var m record.Measure
	if i := slices.IndexFunc(run.Measures, func(m record.Measure) bool { return m.Name == a.Measure.Name }); i >= 0 {
		m = run.Measures[i]
	}
	if !a.Measure.Step {
		if missed := f.coord.Missed(); missed > 0 {
			return f.decide(record.LostEvents(missed))
		}
		m = a.Measure.Durations(run)
	}
	if len(m.Samples) == 0 {
		v := expect.MissingEvent.Verdict("%s", strings.TrimSuffix("nothing was measured so far: "+m.Why, ": "))
		v.Details = []string{"wanted  " + a.Shown.V}
		return f.decide(v)
	}
	got := measure.Statistic(m.Summary, a.Quantile)
	if expect.Compares(a.Op, cmp.Compare(float64(got), a.Want.V)) {
		v := record.Held.Verdict("%s", m)
		if lacking := a.Measure.Unmeasured(m); len(lacking) > 0 {
			v.Basis = "nothing was measured at " + phrase.JoinFirst(lacking, 10, ", ")
		}
		return f.decide(v)
	}
	out := record.Broken.Verdict("%s is %s", a.Quantile, m.Format(got))
	out.Details = []string{"wanted  " + a.Shown.V, "seen    " + m.String()}
	largest := slices.Clone(m.Samples)
	slices.SortStableFunc(largest, func(a, b record.Sample) int { return cmp.Compare(b.Value, a.Value) })
	for _, s := range largest[:min(len(largest), 5)] {
		out.Details = append(out.Details, fmt.Sprintf("event   %s  %s, from +%s on", s.Peer, m.Format(s.Value), phrase.Duration(s.From)))
	}
	return f.decide(out)
}
