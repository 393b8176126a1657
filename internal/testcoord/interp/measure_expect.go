package interp

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/measure"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/expect"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// amountFor parses a number of the suite, such as "200ms", for comparison with the measure m. unit
// is the unit that the values of m really have, and declared is the one that the parser assumed.
// They differ if only the answers of the peers reveal the unit. If m has no values, a mismatch is
// no error.
func amountFor(text string, m record.Measure, unit, declared record.Unit) (record.Number, error) {
	n, err := suite.Amount(text, unit, declared)
	if err != nil && m.Count > 0 {
		return 0, fmt.Errorf("the measure %s has values such as %s, and %w", m.Name, m.Format(m.Min), err)
	}
	return n, nil
}

// runExpectMeasure runs "expect measure", which compares a statistic of a measure, such as its
// median, with a bound.
func (f *stepRunner) runExpectMeasure(ctx context.Context, a *suite.ExpectMeasure) error {
	// If the line sets an upper bound on a duration, the measure needs that bound to decide how
	// long to wait for the answers that are still outstanding.
	var bound record.Number
	isUpperBound := a.Bound.V.Op[0] == '<'
	limitsDelay := isUpperBound && measure.UnitOf(a.Statistic, a.Measure.Unit) == record.Nanoseconds
	if limitsDelay {
		bound, _ = suite.Amount(a.Bound.V.Want, record.Nanoseconds, record.Nanoseconds) // amountFor reports a mistake
	}
	const longestWait = 24 * time.Hour // a huge bound would overflow a Duration
	m, lost, err := f.measureForCheck(ctx, a.Measure, time.Duration(min(bound, record.Number(longestWait))))
	if err != nil {
		return err
	}
	// A request without an answer has the value Never. Leave it out here, or it would help to
	// satisfy a lower bound.
	if !limitsDelay && a.Measure.Kind == expect.DurationMeasure && m.Missed > 0 {
		m.Samples = slices.DeleteFunc(slices.Clone(m.Samples), func(s record.Sample) bool { return s.Value == record.Never })
		m = measure.Summed(m) // recompute the statistics
	}
	if lost > 0 {
		return f.applyVerdict(record.LostEvents(lost))
	}
	want, err := amountFor(a.Bound.V.Want, m, measure.UnitOf(a.Statistic, m.Unit), measure.UnitOf(a.Statistic, a.Measure.Unit))
	if err != nil {
		return err
	}
	v := checkMeasure(a, m, want)
	v.Warnings = m.Warnings
	return f.applyVerdict(v)
}

func checkMeasure(a *suite.ExpectMeasure, m record.Measure, want record.Number) record.Verdict {
	wanted := "wanted  " + a.Shown.V
	if m.Count == 0 {
		v := expect.MissingEvent.Verdict("%s", strings.TrimSuffix("nothing was measured so far: "+m.Why, ": "))
		v.Details = []string{wanted}
		return v
	}
	// A peer that did not answer normally fails the check. A measure of the overlay graph, whose
	// warnings have the topic "neighbours", only lacks that peer's links. That cannot cause a false
	// pass, unless the line sets an upper bound on the number of links.
	isLowerBound := a.Bound.V.Op[0] == '>'
	limitsLinks := !isLowerBound && slices.Contains([]string{".dead", ".degree", ".indegree"}, path.Ext(m.Name))
	for _, w := range m.Warnings {
		if w.Kind == record.Silent && (w.Topic == "peers" || limitsLinks) {
			return expect.NoAnswer.Verdict("%s did not answer when sampled", phrase.JoinFirst(w.Peers, warningPeers, ", "))
		}
	}
	got := measure.StatisticNamed(a.Statistic)(m)
	order := measure.Compare(got, want)
	shown := measure.UnitOf(a.Statistic, m.Unit).Format(got)
	if expect.Compares(a.Bound.V.Op, order) {
		return record.CheckPassed.Verdict("%s", m)
	}
	v := record.CheckViolated.Verdict("%s is %s", a.Statistic, shown)
	v.Details = append([]string{wanted, "seen    " + m.String()}, worst(m, order)...)
	return v
}

// worst describes the largest samples of a measure, or the smallest if order is negative.
func worst(m record.Measure, order int) (lines []string) {
	const shown = 5
	samples := slices.Clone(m.Samples)
	direction := cmp.Or(order, 1) // 1 puts the largest first, and -1 the smallest
	slices.SortStableFunc(samples, func(a, b record.Sample) int { return direction * cmp.Compare(b.Value, a.Value) })
	for _, s := range samples[:min(len(samples), shown)] {
		line := fmt.Sprintf("event   %s  %s, from +%s on", cmp.Or(s.Peer, "all"), m.Format(s.Value), phrase.Duration(s.From))
		if s.Key != "" {
			line += ", for " + record.Quoted(s.Key)
		}
		lines = append(lines, line)
	}
	return lines
}
