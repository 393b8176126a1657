package suite

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/testcoord/crew"
	"peerlab.example/peerlab/internal/testcoord/expect"
	"peerlab.example/peerlab/internal/testcoord/record"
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
	e.Rule, err = p.readRule(l, limit, p.selectPeers)
	switch {
	case err != nil:
		return nil, err
	case e.As != "" && (e.When == expect.Always || p.step.Background || p.step.Kind != "expect" || e.Probe.V.Per != ""):
		return nil, words.Wrong(as, "", `"as" does not work with "always", "sometimes", "per" or "&"`)
	case e.When == expect.Always:
		p.step.traits |= lingers
		err = e.checkLasting(l)
	}
	if who := p.step.Peers; who.Known() {
		p.atEnd(l, func() error { return e.checkSize(l.Col(0), cmp.Or(who.V.Any, len(who.V.Of(p.Names.Peers)))) })
	}
	return e, err
}

func (e *ExpectRule) run(ctx context.Context, f *flow) error {
	names, err := f.rulePeers()
	if err != nil {
		return err
	}
	r, err := f.bindRule(&e.Rule, f.step.Line, names, f.vars)
	if err != nil {
		return err
	}
	limited, stop := context.WithTimeout(ctx, e.Limit.V)
	defer stop()
	f.begun()
	await := e.awaitState
	if r.probe().Basis == expect.Log {
		await = e.awaitEvents
	}
	result, err := await(limited, f, r)
	_, unmet := errors.AsType[*crew.Failure](err)
	switch {
	case ctx.Err() != nil:
		f.rec.Empty, f.rec.Evidence = false, nil
		return context.Cause(ctx)
	case e.Sometimes && unmet:
		f.rec.Empty, f.rec.Evidence = false, nil
		f.Detail("not true in this run")
		return nil
	case err != nil:
		f.rec.Evidence = cmp.Or(f.rec.Evidence, &record.Evidence{})
		return err
	case e.As != "":
		f.Detail("%s = %s", e.As, command.Clean(record.Shorten(strings.Join(result, ","))))
		return f.set(e.As, strings.Join(result, ","))
	}
	f.rec.Seen = e.Sometimes
	return nil
}

// rulePeers returns the peers of the step. Unlike in other steps, "all" and "others" include peers that
// have ended, because they may return while the step runs.
func (f *flow) rulePeers() ([]string, error) {
	which, err := f.step.Peers.Bind(f.vars)
	switch {
	case which.Any > 0:
		return f.names, err
	case which.Others:
		return which.Of(record.Without(f.Present(), f.last)), err
	}
	return which.Of(f.Present()), err
}

// awaitState samples the peers until the rule is decided or ctx ends.
func (e *ExpectRule) awaitState(ctx context.Context, f *flow, r *boundRule) (result []string, err error) {
	var met bool
	var against, seen []expect.Sample
	var at time.Duration
	s, err := f.sample(ctx, r, func(s *sampler) bool {
		switch {
		case e.When != expect.Always:
			result, met = r.Met(s.samples())
		case against == nil:
			at = f.Now()
			if against = s.confirm(ctx, r.Rule, 0); against != nil {
				seen, f.rec.Evidence = s.samples(), s.broken(against, at)
			}
		}
		return !met && (against == nil || !e.Sometimes && s.lingers(at))
	})
	if against == nil {
		seen = s.samples()
	}
	fail := &crew.Failure{Details: expect.Seen(seen)}
	switch {
	case err != nil || met:
		return result, err
	case against != nil:
		fail.Msg = r.Describe(against, at)
	case !s.answered:
		fail.Msg, f.rec.Empty = nothingToJudge+"too few peers answered within "+e.Limit.V.String(), true
	case e.When == expect.Always:
		f.Detail("rests on %s", command.Counted(s.rounds, "sample"))
		return nil, nil
	case r.Agree:
		fail.Msg = fmt.Sprintf("the peers do not agree within %s", e.Limit.V)
	default:
		where := cmp.Or(record.JoinFirst(expect.TrueAt(s.samples()), 10, ", "), "no peer")
		fail.Msg = fmt.Sprintf("not within %s; it is true at %s", e.Limit.V, where)
	}
	return nil, fail
}

// awaitEvents follows the events until the rule is decided or ctx ends. The events of earlier steps get
// a moment to arrive, if they could change the verdict.
func (e *ExpectRule) awaitEvents(ctx context.Context, f *flow, r *boundRule) (result []string, err error) {
	tally, always := expect.NewTally(r.Rule), e.When == expect.Always
	fragile := r.Agree || r.Most < len(r.names) || !r.probe().Event.Count.Lasts()
	var why string
	var breaches []expect.Breach
	since := f.Now() // the start for "always", and otherwise when the rule was met
	f.followEvents(ctx, r, func() bool {
		f.tallyEvents(tally, r)
		if always || !r.Agree { // peers may come to agree on their latest events
			breaches = tally.Breaches()
		}
		if always {
			if r.Least > 0 {
				why = tally.Unmet(since + seenWithin)
			}
			return breaches == nil && (why == "" || f.Now()-since < seenWithin)
		}
		if why != "" {
			since = f.Now()
		}
		why = tally.Unmet(f.Now())
		return breaches == nil && (why != "" || fragile && f.Now()-since < seenWithin)
	})
	f.addEventTruths(r, tally, breaches)
	nothing := tally.Nothing()
	switch incomplete := f.incomplete(); {
	case breaches != nil:
		f.rec.Evidence = breaches[0].Evidence()
		return nil, &crew.Failure{Msg: breaches[0].Message}
	case incomplete != nil && (fragile || why != ""):
		return nil, incomplete
	case nothing != "" && r.Least == 0 && (r.Agree || r.probe().Per != ""):
		f.rec.Empty = true
		return nil, &crew.Failure{Msg: nothingToJudge + nothing}
	case why != "" && always:
		return nil, &crew.Failure{Msg: "too few peers: " + why}
	case why != "":
		return nil, &crew.Failure{Msg: fmt.Sprintf("not within %s; %s", e.Limit.V, why)}
	}
	return tally.Result(), nil
}

// tallyEvents adds the new events of the step's peers. "all" leaves out peers that had ended before
// the step, until they return.
func (f *flow) tallyEvents(tally *expect.Tally, r *boundRule) {
	wanted := f.Select(r.names, func(s expect.Status) bool { return s.Wanted })
	for _, name := range r.names {
		if tally.Has(name) || slices.Contains(wanted, name) || slices.Contains(f.names, name) {
			tally.Take(name, r.probes[name], f.EventsOf(name))
		}
	}
}

// followEvents calls each now, after the events of a rule, from time to time, and at the end of ctx. It
// stops when each returns false.
func (c *Coordinator) followEvents(ctx context.Context, r *boundRule, each func() bool) {
	events, stop := c.Listen(func(e record.Event) bool {
		probe, ok := r.probes[e.GetNode()]
		return ok && probe.Event.Matches(e.Event)
	})
	defer stop()
	var news pace
	for each() && ctx.Err() == nil {
		select {
		case <-ctx.Done():
		case <-time.After(seenWithin):
		case <-events:
			news.wait(ctx)
		}
		for len(events) > 0 {
			<-events
		}
	}
}
