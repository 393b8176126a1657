package interp

import (
	"cmp"
	"context"
	"slices"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/expect"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// runSometimes runs a "sometimes" line: an expectation that need not hold in this run, but should
// in some run of a search over many seeds. The step only records whether it held at any peer.
func (f *stepRunner) runSometimes(ctx context.Context, s *suite.Sometimes) error {
	verdicts := make([]record.Verdict, len(f.names))
	err := f.forEachPeer(func(at *stepRunner, i int) error {
		v, _, err := at.watch(ctx, &s.Expect, f.names[i:i+1])
		verdicts[i] = v
		return cmp.Or(err, context.Cause(ctx))
	})
	if err == nil {
		f.noteSeen(verdicts...)
	}
	return err
}

// noteSeen records whether a "sometimes" line was true, which it is if one of the verdicts passed.
func (f *stepRunner) noteSeen(verdicts ...record.Verdict) {
	verdicts = phrase.Each(verdicts, f.coord.applyStrict)
	if i := slices.IndexFunc(verdicts, func(v record.Verdict) bool { return v.Result == record.CheckPassed }); i >= 0 {
		f.rec.Seen, verdicts = true, verdicts[i:i+1]
	} else {
		f.trace.Detail("not true in this run")
	}
	for _, v := range verdicts {
		f.warn(v.Warnings)
	}
	// Warn only if every verdict is a timeout. Under chaos, it is normal that some peer does not
	// answer. If none does, the client is probably too slow.
	if !slices.ContainsFunc(verdicts, func(v record.Verdict) bool { return v.Kind != expect.NoAnswer }) {
		f.warn([]record.Warning{record.Silent.At(nil, `some peers timed out; a slow client needs a longer "within"`)})
	}
}
