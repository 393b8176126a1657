package suite

import (
	"cmp"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/expect"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// ExpectAgain is "expect measure NAME [within D] again <= Nx [+ SLACK]". It repeats an earlier
// measure, in order to find leaks. Each peer's new value must be at most Factor times its earlier
// value, plus Slack.
type ExpectAgain struct {
	Name   string
	Limit  words.Value[time.Duration]
	Factor words.Value[record.Number]
	Slack  words.Value[string]
	Unit   record.Unit         // the measure's unit, or "" if it depends on the values
	Shown  words.Value[string] // the check as typed, for messages

	Source *Step // the earlier "measure" step to repeat
}

// expectAgain parses a line from the name of the measure on.
func (p *parser) expectAgain(l words.Line, m *expect.Measure, shown words.Value[string]) (_ any, err error) {
	const usage = "expect measure sockets within 1m again <= 2x + 10"
	e := &ExpectAgain{
		Name: m.Name, Limit: words.Known(5 * time.Second), Slack: words.Known("0"), Unit: m.Unit,
		Shown: shown, Source: p.repeatable[m.Name],
	}
	if e.Source == nil {
		return nil, words.ErrorAt(l.Col(0), "", "%s cannot be measured again; that needs a line such as: "+
			"measure %[1]s of metric NAME, or measure %[1]s rate NAME for 10s", m.Name)
	}
	l = l.After(1)
	if l.Is(0, "within") {
		if e.Limit, err = l.Duration(1); err != nil {
			return nil, err
		}
		l = l.After(2)
	}
	if !l.Is(0, "again") || !l.Is(1, "<=") {
		return nil, words.ErrorAt(l.Col(0), "", `expected "again <=" and a multiple of the baseline; example: %s`, usage)
	}
	if e.Factor, err = words.Word(l, 2, "a multiple such as 2x or 1.5x", readFactor); err != nil {
		return nil, err
	}
	l = l.After(3)
	if l.Is(0, "+") {
		l = l.JoinUnit(1)
		e.Slack, err = p.amount(l.After(1), m.Unit)
		l = l.After(2)
	}
	return e, cmp.Or(err, l.MustEndAt(0))
}

func readFactor(text string) (record.Number, error) {
	digits, ok := strings.CutSuffix(text, "x")
	n, err := strconv.ParseFloat(digits, 64)
	if !ok || err != nil || n < 0 || math.IsNaN(n) || math.IsInf(n, 0) {
		return 0, fmt.Errorf("invalid multiplier %q; examples: 2x, 1.5x", text)
	}
	return record.Number(n), nil
}
