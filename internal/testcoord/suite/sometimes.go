package suite

import (
	"cmp"
	"context"
	"slices"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/expect"
	"peerlab.example/peerlab/internal/testcoord/rule"
	"peerlab.example/peerlab/internal/testcoord/words"
)

func init() {
	kinds["sometimes"] = &kind{
		step: true, background: true, traits: neverFails, args: 2, example: "sometimes all event lost",
		parse: (*parser).sometimes, table: "expectations", rows: []row{
			{"sometimes WHO [within D] PREDICATE", "always passes, but [`explore`](explore.md) fails if no run makes it true at one of WHO"},
		},
	}
}

// Sometimes is "sometimes WHO [within D] PREDICATE". It records whether the predicate was true at any
// of the peers.
type Sometimes struct{ Expect }

func (p *parser) sometimes(l words.Line) (any, error) {
	if splitRule(l.After(1)).isRule() {
		return p.sometimesRule(l)
	}
	e, err := p.expectation(l.After(1), rule.SeenWithin)
	switch {
	case err != nil:
		return nil, err
	case e.When != expect.Within:
		return nil, words.Wrong(l.Col(0), "expect", "sometimes takes no %q", e.When)
	}
	return &Sometimes{*e}, nil
}

func (p *parser) sometimesRule(l words.Line) (any, error) {
	e, err := p.expectRule(l.After(1), rule.SeenWithin)
	switch {
	case err != nil:
		return nil, err
	case e.When != expect.Within:
		return nil, words.Wrong(l.Col(0), "expect", "sometimes takes no %q", e.When)
	}
	e.Sometimes = true
	return e, nil
}

func (f *flow) runSometimes(ctx context.Context, s *Sometimes) error {
	verdicts := make([]record.Verdict, len(f.names))
	err := f.each(func(at *flow, i int) error {
		v, _, err := at.watch(ctx, &s.Expect, f.names[i:i+1])
		verdicts[i] = v
		return cmp.Or(err, context.Cause(ctx))
	})
	if err == nil {
		f.noteSeen(verdicts...)
	}
	return err
}

// noteSeen records whether a line "sometimes" was true, which takes one verdict that has held.
func (f *flow) noteSeen(verdicts ...record.Verdict) {
	if i := slices.IndexFunc(verdicts, func(v record.Verdict) bool { return v.Result == record.Held }); i >= 0 {
		f.rec.Seen, verdicts = true, verdicts[i:i+1]
	} else {
		f.trace.Detail("not true in this run")
	}
	for _, v := range verdicts {
		f.warn(v.Gaps)
	}
	// Under chaos, some peer is often away. A slow client misses the answers of all.
	if !slices.ContainsFunc(verdicts, func(v record.Verdict) bool { return v.Kind != expect.NoAnswer }) {
		f.warn([]record.Gap{record.Silent.At(nil, `some peers gave no answer in time; a slow client needs a longer "within"`)})
	}
}
