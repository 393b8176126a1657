package interp

import (
	"cmp"
	"context"
	"strings"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/expect"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// runExpectRule runs an "expect" step whose condition spans several peers, such as "expect all
// agree on COMMAND". It waits until that rule is true or, for expect.Always, watches that it stays
// true. The line may store what the rule has found in a variable, e.As.
func (f *stepRunner) runExpectRule(ctx context.Context, e *suite.ExpectRule) error {
	names, err := f.rulePeers()
	if err != nil {
		return err
	}
	r, err := f.coord.bindRule(&e.Rule, f.step.Line, names, f.vars, e.When == expect.Always)
	if err != nil {
		return err
	}
	r.Ended, r.Every = phrase.Without(names, f.names), f.step.Every
	f.failure.topic = checkTopic{members: e.Probe.V.AboutMembers(), awaits: e.When != expect.Always}
	f.failure.timeout = r.Limit
	f.signalStarted()
	var found []string
	var v record.Verdict
	if e.When == expect.Always {
		v = f.coord.hold(ctx, r)
	} else {
		found, v = f.coord.evaluator.Await(ctx, r)
	}
	switch value := strings.Join(found, ","); {
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case e.Sometimes && v.Result != record.Undecided: // "sometimes" fails only if it cannot be evaluated
		f.noteSeen(v)
		return nil
	case v.Result != record.CheckPassed:
		// Without its variable, later steps cannot run, so even an inconclusive result stops the
		// suite.
		v.Evidence, f.failure.blocksRun = cmp.Or(v.Evidence, &record.Evidence{}), e.As != ""
	case e.As != "":
		if err := f.coord.set(e.As, command.Variable{Text: value, Exact: r.ExactValue}); err != nil {
			return err
		}
		v.Summary = e.As + " = " + phrase.Clean(phrase.Shorten(value))
	}
	return f.applyVerdict(v)
}

// rulePeers returns the peers of the step. Unlike in other steps, "all" and "others" include peers that
// have ended, because they may return while the step runs.
func (f *stepRunner) rulePeers() ([]string, error) {
	which, err := f.step.Peers.Bind(f.vars)
	switch {
	case which.Any > 0:
		return f.names, err
	case which.Others:
		return which.Of(phrase.Without(f.coord.Servers(), f.lastPeers)), err
	}
	return which.Of(f.coord.Servers()), err
}
