package suite

import (
	"cmp"
	"fmt"
	"strconv"
	"time"

	"peerlab.example/peerlab/internal/chaos"
	"peerlab.example/peerlab/internal/testcoord/words"
)

func init() {
	labKinds["churn"] = &lineKind{
		needs: CanRestart, background: true, traits: OnlyWaits, parse: (*parser).churn, table: "faults",
		options: churnOptions,
		rows:    []docRow{{"lab churn OPTIONS", "lets peers [come and go](faults.md#churn); needs `up`, `down` and `for`"}},
	}
}

// Churn is the step "lab churn OPTIONS", in which peers leave and return at random. Up and Down are
// the mean times for which a peer runs and is away, and Shape is the shape of their Weibull
// distribution.
type Churn struct {
	Span     Span
	Up, Down words.Value[time.Duration]
	Shape    words.Value[float64]
	// At are the peers that come and go.
	At words.Value[words.Peers]

	Departure chaos.Fault // how each peer leaves and returns
	Number    int         // its index in Suite.Chaos
}

func (p *parser) churn(l words.Line) (any, error) {
	a := &Churn{Shape: words.Known(1.0), Departure: chaos.Fault{Kind: chaos.Kill}, Number: len(p.suite.Chaos)}
	given, err := churnOptions.Parse(l.After(1))
	if err != nil {
		return nil, err
	}
	for _, o := range (words.Options{optUp, optDown, optFor}) {
		if !given.Has(o) {
			return nil, words.ErrorAt(l.Col(len(l.Words)), "", "missing %q; example: lab churn up 1m down 10s for 10m", o.Form)
		}
	}
	if given.Has(optShape) {
		a.Shape, err = words.Word(given[optShape], 1, "", parseShape)
	}
	if given.Has(optStop) {
		a.Departure.Kind = chaos.Stop
	} else {
		err = cmp.Or(err, p.need(l.Col(0), CanKill, true))
	}
	a.Departure.AsNew = given.Has(optAsNew)
	p.suite.Chaos, p.suite.Renews = append(p.suite.Chaos, p.step), p.suite.Renews || a.Departure.AsNew
	return a, cmp.Or(err, given.Duration(optUp, time.Millisecond, &a.Up), given.Duration(optDown, time.Millisecond, &a.Down),
		p.targets(given, "churn", &a.At), p.span(given, "lab churn", &a.Span))
}

func parseShape(text string) (float64, error) {
	if k, err := strconv.ParseFloat(text, 64); err == nil && k >= chaos.MinShape && k <= chaos.MaxShape {
		return k, nil
	}
	return 0, fmt.Errorf("the Weibull shape must be from %g to %g, not %q; real systems have 0.3 to 0.6, and 1 is exponential",
		chaos.MinShape, chaos.MaxShape, text)
}
