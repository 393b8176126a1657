package suite

import (
	"context"
	"errors"
	"slices"
	"time"

	"peerlab.example/peerlab/internal/testcoord/crew"
	"peerlab.example/peerlab/internal/testcoord/expect"
	"peerlab.example/peerlab/internal/testcoord/words"
)

func init() {
	kinds["sometimes"] = &kind{
		step: true, background: true, args: 2, example: "sometimes all event lost", parse: (*parser).sometimes,
		table: "expectations", rows: []row{
			{"sometimes WHO [within D] PREDICATE", "always passes, but [`explore`](simulation.md#try-many-seeds) fails if no run makes it true at one of WHO"},
		},
	}
}

// Sometimes is "sometimes WHO [within D] PREDICATE". It records whether the predicate was true at any
// of the peers.
type Sometimes struct{ Expect }

// seenWithin is enough for the events of earlier steps to arrive.
const seenWithin = 100 * time.Millisecond

func (p *parser) sometimes(l words.Line) (any, error) {
	if isRule(l.After(1)) {
		return p.sometimesRule(l)
	}
	e, err := p.expectation(l.After(1), seenWithin)
	switch {
	case err != nil:
		return nil, err
	case e.When != expect.Within:
		return nil, words.Wrong(l.Col(0), "expect", "sometimes takes no %q", e.When)
	}
	return &Sometimes{*e}, nil
}

func (p *parser) sometimesRule(l words.Line) (any, error) {
	e, err := p.expectRule(l.After(1), seenWithin)
	switch {
	case err != nil:
		return nil, err
	case e.When != expect.Within:
		return nil, words.Wrong(l.Col(0), "expect", "sometimes takes no %q", e.When)
	}
	e.Sometimes = true
	return e, nil
}

func (s *Sometimes) run(ctx context.Context, f *flow) error {
	seen := make([]bool, len(f.names))
	err := f.each(func(at *flow, i int) error {
		at.names = f.names[i : i+1]
		err := s.Expect.run(ctx, at)
		seen[i] = err == nil
		if unmet := (*crew.Failure)(nil); errors.As(err, &unmet) && ctx.Err() == nil {
			return nil
		}
		return err
	})
	if f.rec.Seen = slices.Contains(seen, true); !f.rec.Seen && err == nil {
		f.Detail("not true in this run")
	}
	return err
}
