package suite

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/testcoord/chaos"
	"peerlab.example/peerlab/internal/testcoord/fault"
	"peerlab.example/peerlab/internal/testcoord/words"
)

const churnForm = "lab churn [stop] up D down D [shape K] [at WHO] [as new] for D"

func init() {
	labKinds["churn"] = &kind{
		needs: CanRestart, background: true, traits: lingers, parse: (*parser).churn, table: "faults",
		rows: []row{{churnForm, "lets peers [come and go](faults.md#churn), for random times with these means"}},
	}
}

// Churn is a line of churnForm.
type Churn struct {
	Span     Span
	Up, Down words.Value[time.Duration]
	Shape    words.Value[float64]
	// At are the peers that come and go.
	At words.Value[words.Peers]

	departure chaos.Fault // how each peer leaves and returns
	number    int         // its index in Suite.Chaos
}

// churnPart is a part of the line that begins with a word. parse gets the line from that word on, and returns how many
// words the part has.
type churnPart struct {
	word     string
	required bool
	parse    func(l words.Line) (int, error)
}

func (p *parser) churn(l words.Line) (any, error) {
	a := &Churn{Shape: words.Known(1.0), departure: chaos.Fault{Kind: chaos.Kill}, number: len(p.suite.Chaos)}
	parts := p.churnParts(a)
	verb, l := l.Cut(1)
	for i, part := range parts {
		if !l.Is(0, part.word) {
			if part.required {
				return nil, misplacedInChurn(l, parts, i)
			}
			continue
		}
		n, err := part.parse(l)
		if err != nil {
			return nil, err
		}
		l = l.After(n)
	}
	if len(l.Words) > 0 {
		return nil, misplacedInChurn(l, parts, len(parts))
	}
	p.suite.Chaos = append(p.suite.Chaos, p.step)
	if a.departure.Kind == chaos.Kill {
		return a, p.need(verb.Col(0), CanKill, true)
	}
	return a, nil
}

// churnParts returns the parts of the line in their order. They parse into a.
func (p *parser) churnParts(a *Churn) []churnPart {
	mean := func(to *words.Value[time.Duration]) func(words.Line) (int, error) {
		return func(l words.Line) (n int, err error) {
			*to, err = words.Word(l, 1, "a mean time such as 10s or 2m", parseMeanPeriod)
			return 2, err
		}
	}
	return []churnPart{
		{"stop", false, func(words.Line) (int, error) {
			a.departure.Kind = chaos.Stop
			return 1, nil
		}},
		{"up", true, mean(&a.Up)},
		{"down", true, mean(&a.Down)},
		{"shape", false, func(l words.Line) (n int, err error) {
			a.Shape, err = words.Word(l, 1, "a shape such as 0.5", parseShape)
			return 2, err
		}},
		{"at", false, func(l words.Line) (int, error) { return p.churnAt(a, l) }},
		{"as", false, func(l words.Line) (int, error) {
			if !l.Is(1, "new") {
				return 0, words.Wrong(l.Col(1), "", `after "as", write "new": the peers then return without their files`)
			}
			a.departure.AsNew, p.suite.Renews = true, true
			return 2, nil
		}},
		{"for", true, func(l words.Line) (int, error) { return 2, a.Span.read(l) }},
	}
}

// misplacedInChurn returns the error for the rest of a line that does not begin with part i, or that follows the last.
func misplacedInChurn(l words.Line, parts []churnPart, i int) error {
	known := slices.ContainsFunc(parts, func(part churnPart) bool { return l.Is(0, part.word) })
	isWanted := func(w command.Word) bool { return w.Text == parts[i].word }
	what := fmt.Sprintf("%q is out of place", l.First())
	switch {
	case len(l.Words) > 0 && !known:
		what = fmt.Sprintf("unexpected %q", l.Words[0].Raw)
	case i < len(parts) && !slices.ContainsFunc(l.Words, isWanted):
		what = fmt.Sprintf(`"%s D" is missing`, parts[i].word)
	}
	return words.Wrong(l.Col(0), "", "%s; write the words in this order: %s", what, churnForm)
}

// churnAt parses "at WHO" at the start of a line, and returns the number of these words.
func (p *parser) churnAt(a *Churn, l words.Line) (n int, err error) {
	who, _ := words.Who(l.After(1))
	if len(who.Words) == 0 || who.Is(0, "for") || who.Is(0, "as") || who.Is(0, "others") {
		return 0, words.Wrong(l.Col(1), "", `after "at", name the peers that come and go: at alice,bob`)
	}
	a.At, err = p.Names.Select(who)
	p.selected = &a.At
	p.atEnd(l, func() error { return p.enoughAt(a.At, "churn", l.Col(1)) })
	return 1 + len(who.Words), err
}

func parseMeanPeriod(text string) (time.Duration, error) {
	d, err := app.ParseDuration(text)
	if err == nil && d < time.Millisecond {
		return 0, fmt.Errorf("a mean time must be at least 1ms, not %s", text)
	}
	return d, err
}

func parseShape(text string) (float64, error) {
	if k, err := strconv.ParseFloat(text, 64); err == nil && k >= chaos.MinShape && k <= chaos.MaxShape {
		return k, nil
	}
	return 0, fmt.Errorf("a shape is a number from %g to %g, not %q; real systems have 0.3 to 0.6, and 1 is exponential",
		chaos.MinShape, chaos.MaxShape, text)
}

func (a *Churn) run(ctx context.Context, f *flow) error {
	return f.play(ctx, a.Span, Limits{}, fault.Churn{
		Churn: chaos.Churn{Up: a.Up.V, Down: a.Down.V, Shape: a.Shape.V},
		Rand:  f.random("churn", a.number), Targets: f.targets(a.At.V), Departure: a.departure,
	})
}
