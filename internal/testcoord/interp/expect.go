package interp

import (
	"context"
	"strconv"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/expect"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// runExpect runs an "expect" step that checks something at each of its peers, such as an event or
// the output of the latest command.
func (f *stepRunner) runExpect(ctx context.Context, e *suite.Expect) error {
	f.failure.topic = checkTopic{members: expect.AboutMembers(e.Predicate.V), awaits: e.When == expect.Within}
	f.failure.timeout = e.Limit.V
	v, unmet, err := f.watch(ctx, e, f.names)
	if err != nil {
		return err
	}
	f.failure.unmet = unmet
	if v.Result == record.Undecided && ctx.Err() != nil { // it fails like any step that is cut off
		return &record.Verdict{Summary: v.Summary, Details: v.Details}
	}
	return f.applyVerdict(v)
}

// watch evaluates the expectation at some peers.
func (f *stepRunner) watch(ctx context.Context, e *suite.Expect, names []string) (v record.Verdict, unmet []expect.Unmet, err error) {
	want := expect.Expectation{When: e.When, Limit: e.Limit.V, Every: f.step.Every, Text: e.Text.V}
	want.OfAll = f.step.Peers.V.All
	for _, name := range names {
		one, err := e.Predicate.Bind(f.varsAt(name))
		if err != nil {
			return v, nil, err
		}
		want.Want = append(want.Want, one)
	}
	v, unmet = f.coord.evaluator.Expect(ctx, want, names, f.signalStarted)
	return v, unmet, nil
}

// runExpectValue runs an "expect" step that compares a value, such as that of a variable, and
// involves no peer.
func (f *stepRunner) runExpectValue(e *suite.ExpectValue) error {
	got := e.Want.V.SpellingOf(e.Got.V)
	ok, err := e.Want.V.Compare(got)
	if err != nil {
		return &record.Verdict{Summary: err.Error(), Kind: expect.Uncomparable}
	}
	if ok {
		return f.applyVerdict(record.Verdict{Result: record.CheckPassed, Warnings: e.Want.V.Warnings(got)})
	}
	msg := e.Want.V.Seen("it is "+strconv.Quote(phrase.Shorten(got)), got)
	return &record.Verdict{Summary: msg, Kind: expect.WrongValue, Details: []string{"wanted  " + e.Shown.V}}
}
