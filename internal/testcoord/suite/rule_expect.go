package suite

import (
	"cmp"
	"context"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/expect"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// ExpectRule is "expect RULE [as NAME]" and "sometimes RULE".
type ExpectRule struct {
	Rule
	// As is the variable for the peers that were counted, or for the value on which they agree.
	As string
	// Sometimes is set if the step also passes when the rule is not met.
	Sometimes bool
}

func (p *parser) expectRule(l words.Line, limit time.Duration) (e *ExpectRule, err error) {
	e = &ExpectRule{}
	n := len(l.Words)
	as := l.Col(max(0, n-2))
	if n > 2 && l.Is(n-2, "as") {
		if err := p.settable(l, n-1); err != nil {
			return nil, err
		}
		if e.As = l.Words[n-1].Text; p.vars[e.As] != nil && p.vars[e.As].round {
			return nil, words.Wrong(l.Col(n-1), "", "$%s is the number of the round and cannot be set", e.As)
		}
		p.vars[e.As], l = &variable{}, l.Part(0, n-2)
	}
	e.Rule, err = p.readRule(l, limit, func(who words.Line) error {
		_, err := p.selectPeers(who)
		return err
	})
	switch {
	case err != nil:
		return nil, err
	case e.As != "" && (e.When == expect.Always || p.step.Background || p.step.is(neverFails) || e.Probe.V.Per != ""):
		return nil, words.Wrong(as, "", `"as" does not work with "always", "sometimes", "per" or "&"`)
	case e.As != "" && e.Form == satisfy:
		return nil, words.Wrong(as, "", `"as" does not work with "satisfy", which finds no value`)
	case e.When == expect.Always:
		p.step.traits |= lingers
		if e.Probe.Known() {
			err = checkLasting(l.Col(0), e.Probe.V)
		}
	}
	if who := p.step.Peers; who.Known() {
		p.atEnd(l, func() error { return e.checkSize(l.Col(0), cmp.Or(who.V.Any, len(who.V.Of(p.Names.Peers)))) })
	}
	return e, err
}

func (f *flow) runExpectRule(ctx context.Context, e *ExpectRule) error {
	names, err := f.rulePeers()
	if err != nil {
		return err
	}
	r, err := f.coord.bindRule(&e.Rule, f.step.Line, names, f.vars, e.When == expect.Always)
	if err != nil {
		return err
	}
	r.Ended = phrase.Without(names, f.names)
	f.failure.topic = topic{members: e.Probe.V.AboutMembers(), awaits: e.When != expect.Always}
	f.begun()
	var found []string
	var v record.Verdict
	if e.When == expect.Always {
		v = f.coord.hold(ctx, r)
	} else {
		found, v = f.coord.judge.Await(ctx, r)
	}
	switch value := strings.Join(found, ","); {
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case e.Sometimes && v.Result != record.Undecided: // it fails if the peers cannot run its command
		f.noteSeen(v)
		return nil
	case v.Result != record.Held:
		v.Evidence, f.failure.final = cmp.Or(v.Evidence, &record.Evidence{}), e.As != ""
	case e.As != "":
		if err := f.coord.set(e.As, value); err != nil {
			return err
		}
		v.Summary = e.As + " = " + phrase.Clean(phrase.Shorten(value))
	}
	return f.decide(v)
}

// rulePeers returns the peers of the step. Unlike in other steps, "all" and "others" include peers that
// have ended, because they may return while the step runs.
func (f *flow) rulePeers() ([]string, error) {
	which, err := f.step.Peers.Bind(f.vars)
	switch {
	case which.Any > 0:
		return f.names, err
	case which.Others:
		return which.Of(phrase.Without(f.coord.Present(), f.last)), err
	}
	return which.Of(f.coord.Present()), err
}
