package suite

import (
	"peerlab.example/peerlab/internal/testcoord/expect"
	"peerlab.example/peerlab/internal/testcoord/rule"
	"peerlab.example/peerlab/internal/testcoord/words"
)

func init() {
	kinds["sometimes"] = &lineKind{
		step: true, background: true, traits: NeverFails, args: 2, example: "sometimes all event lost",
		parse: (*parser).sometimes, table: "expectations", rows: []docRow{
			{"sometimes WHO [within D] PREDICATE", "always passes, but [`explore`](explore.md) fails if no run makes it true at one of WHO"},
		},
	}
}

// Sometimes is "sometimes WHO [within D] PREDICATE". It records whether the predicate was true at any
// of the peers.
type Sometimes struct{ Expect }

func (p *parser) sometimes(l words.Line) (any, error) {
	p.suite.hasSometimes = true
	if splitRule(l.After(1)).isRule() {
		return p.sometimesRule(l)
	}
	e, err := p.expectation(l.After(1), rule.SeenWithin)
	switch {
	case err != nil:
		return nil, err
	case e.When != expect.Within:
		return nil, words.ErrorAt(l.Col(0), "expect", "\"sometimes\" cannot be combined with %q", e.When)
	}
	return &Sometimes{*e}, nil
}

func (p *parser) sometimesRule(l words.Line) (any, error) {
	e, err := p.expectRule(l.After(1), rule.SeenWithin)
	switch {
	case err != nil:
		return nil, err
	case e.When != expect.Within:
		return nil, words.ErrorAt(l.Col(0), "expect", "\"sometimes\" cannot be combined with %q", e.When)
	}
	e.Sometimes = true
	return e, nil
}
