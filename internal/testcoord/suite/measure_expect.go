package suite

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/measure"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/expect"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// ExpectMeasure is "expect measure NAME STATISTIC OP VALUE".
type ExpectMeasure struct {
	Measure   *expect.Measure
	Statistic string
	Op        string
	Want      words.Value[amount]
	Shown     words.Value[string]
}

// amount is what a measure is compared with. A plain number has no unit.
type amount struct {
	text  string
	value record.Number
	unit  record.Unit
}

func (p *parser) expectMeasure(l words.Line) (any, error) {
	names := p.measureNames()
	e := &ExpectMeasure{Shown: l.Shown()}
	l = l.After(1)
	if len(names) == 0 {
		return nil, words.Wrong(l.Col(0), "", "no line before this defines a measure, such as: measure join from joined to message")
	}
	if err := l.OneOf("a measure of an earlier line", names); err != nil {
		return nil, err
	}
	e.Measure = p.suite.Measures[slices.Index(names, l.First())]
	if l.Is(1, "again") || l.Is(1, "within") {
		return p.expectAgain(l, e.Measure, e.Shown)
	}
	if err := l.After(1).OneOf("a statistic", measure.Statistics); err != nil {
		return nil, err
	}
	e.Statistic = l.Words[1].Text
	var err error
	if e.Op, err = l.After(2).Operator("expect measure join p95 < 2s"); err != nil {
		return nil, err
	}
	e.Want, err = readAmountOf(e.Measure, l, 3)
	return e, cmp.Or(err, l.Ends(4))
}

// readAmountOf parses word i as an amount in the unit of a measure.
func readAmountOf(m *expect.Measure, l words.Line, i int) (words.Value[amount], error) {
	return words.Word(l, i, examples[m.Unit], func(text string) (amount, error) {
		b := readAmount(text)
		if d, err := app.ParseDuration(text); err == nil && m.Unit == record.Nanoseconds { // 2 means 2s
			b = amount{text, record.Number(d), record.Nanoseconds}
		}
		return b, b.check(m.Unit)
	})
}

// examples describe the amounts for each unit of a measure.
var examples = map[record.Unit]string{
	record.Nanoseconds: "a duration such as 300ms, 1.5s or 2m",
	record.PerSecond:   "a number such as 3, 0.25 or 1e6",
	record.Unitless:    "a number such as 3, 0.25 or 1e6",
	record.Share:       "a share such as 99% or 0.99",
	"":                 "a number or a duration",
}

// readAmount parses a number, a percentage or a duration. The value of any other text is NaN.
func readAmount(text string) amount {
	digits, percent := strings.CutSuffix(text, "%")
	n, err := strconv.ParseFloat(digits, 64)
	d, notTime := app.ParseDuration(text)
	switch {
	case err == nil && percent:
		return amount{text, record.Number(n / 100), record.Share}
	case err == nil:
		return amount{text, record.Number(n), ""}
	case notTime == nil:
		return amount{text, record.Number(d), record.Nanoseconds}
	}
	return amount{text, record.Number(math.NaN()), ""}
}

// check returns an error unless a measure with this unit can be compared with the amount.
func (b amount) check(unit record.Unit) error {
	var fits bool
	switch unit {
	case record.Nanoseconds:
		fits = b.unit == record.Nanoseconds
	case record.Share:
		fits = b.unit != record.Nanoseconds && b.value >= 0 && b.value <= 1
	case record.PerSecond:
		fits = b.unit == ""
	case record.Unitless: // such as a clustering, or a share that the program computes
		fits = b.unit != record.Nanoseconds
	default:
		fits = true
	}
	if !fits || math.IsNaN(float64(b.value)) {
		return fmt.Errorf("%q is not %s", b.text, examples[unit])
	}
	return nil
}

// fits is like check, for the unit that the values of a measure have turned out to have.
func (b amount) fits(m record.Measure) error {
	if err := b.check(m.Unit); err != nil && m.Count > 0 {
		return fmt.Errorf("the measure %s has values such as %s, and %w", m.Name, m.Format(m.Min), err)
	}
	return nil
}

func (a *ExpectMeasure) run(ctx context.Context, f *flow) error {
	if err := f.coord.measuring.await(ctx, a.Measure.Name); err != nil {
		return err
	}
	m, lost := f.coord.measureSoFar(a.Measure)
	if lost > 0 {
		return f.decide(record.LostEvents(lost))
	}
	if err := a.Want.V.fits(m); err != nil {
		return err
	}
	v := a.judge(m)
	v.Gaps = m.Gaps
	return f.decide(v)
}

func (a *ExpectMeasure) judge(m record.Measure) record.Verdict {
	wanted := "wanted  " + a.Shown.V
	if m.Count == 0 {
		v := expect.MissingEvent.Verdict("%s", strings.TrimSuffix("nothing was measured so far: "+m.Why, ": "))
		v.Details = []string{wanted}
		return v
	}
	got := measure.Statistic(m.Summary, a.Statistic)
	order := measure.Compare(got, a.Want.V.value)
	if expect.Compares(a.Op, order) {
		return record.Held.Verdict("%s", m)
	}
	v := record.Broken.Verdict("%s is %s", a.Statistic, m.Format(got))
	v.Details = append([]string{wanted, "seen    " + m.String()}, worst(m, order)...)
	return v
}

// worst describes the largest samples of a measure, or the smallest if order is negative.
func worst(m record.Measure, order int) (lines []string) {
	const shown = 5
	samples := slices.Clone(m.Samples)
	slices.SortStableFunc(samples, func(a, b record.Sample) int { return cmp.Or(order, 1) * cmp.Compare(b.Value, a.Value) })
	for _, s := range samples[:min(len(samples), shown)] {
		line := fmt.Sprintf("event   %s  %s, from +%s on", cmp.Or(s.Peer, "all"), m.Format(s.Value), phrase.Duration(s.From))
		if s.Key != "" {
			line += ", for " + record.Quoted(s.Key)
		}
		lines = append(lines, line)
	}
	return lines
}
