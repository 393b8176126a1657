package suite

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/testcoord/expect"
	"peerlab.example/peerlab/internal/testcoord/invariant"
	"peerlab.example/peerlab/internal/testcoord/record"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// InvariantRule is "invariant RULE". Its Limit is how long the rule may be broken.
type InvariantRule struct {
	Rule
	Peers []string
	// Line and Text are the line in the suite.
	Line int
	Text string
}

// spreadTime is how long a value may take to reach the other peers, unless the rule has a "within".
const spreadTime = time.Second

// invariantRule parses the rule after all other lines, which may declare its peers and commands.
func (p *parser) invariantRule(l words.Line) {
	r := &InvariantRule{Line: l.No, Text: p.step.Text}
	p.asked = true
	p.atEnd(l, func() (err error) {
		r.Rule, err = p.readRule(l.After(1), 0, func(l words.Line) (words.Line, error) {
			who, rest := words.Who(l)
			peers, err := p.Names.Select(who)
			if r.Peers = peers.V.Of(p.Names.Peers); err == nil && (peers.V.Any > 0 || peers.V.Others) {
				err = words.Wrong(l.Col(0), "all", "an invariant needs the same peers for the whole run")
			}
			return rest, err
		})
		if err == nil {
			err = r.check(l.After(1))
		}
		p.suite.Rules = append(p.suite.Rules, r)
		return err
	})
}

func (r *InvariantRule) check(l words.Line) error {
	probe := r.Probe.V
	switch {
	case r.When == expect.Always:
		return words.Wrong(l.Col(0), "", `an invariant holds for the whole run, so it takes no "always"`)
	case probe.Basis == expect.Answer:
		return words.Wrong(l.Col(0), "",
			"an invariant has no last command; name one: at most 1 of all answer role = leader")
	case probe.Basis == expect.Log && r.Limit.V > 0 && (r.Form == atMost || r.Form == agree):
		return words.Wrong(l.Col(0), "", `an event cannot be taken back, so this invariant takes no "within"`)
	}
	return cmp.Or(r.checkLasting(l), r.checkSize(l.Col(0), len(r.Peers)))
}

// keptRule is an invariant rule during a run.
type keptRule struct {
	*InvariantRule
	bound *boundRule
	// ending is closed after the steps. done is closed when verdict is set; it is nil for events.
	ending, done chan struct{}
	verdict      record.Invariant
}

// keepRules starts to sample the invariants about states. It calls abort if one of them has a mistake
// that only the peers can find. The caller must pass the result to judgeRules. Calls must not overlap.
func (c *Coordinator) keepRules(ctx context.Context, rules []*InvariantRule, abort func()) (kept []*keptRule) {
	for _, r := range rules {
		k := &keptRule{InvariantRule: r, ending: make(chan struct{})}
		kept = append(kept, k)
		var err error
		if k.bound, err = c.bindRule(&r.Rule, r.Line, r.Peers, c.variable); err != nil {
			k.verdict.Err = err.Error()
			abort()
		} else if k.bound.probe().Basis != expect.Log {
			k.done, k.bound.wake = make(chan struct{}), make(chan struct{}, 1)
			go func() { // judgeRules waits for this goroutine
				defer close(k.done)
				if k.verdict = c.keepState(ctx, k); k.verdict.Err != "" && !k.verdict.Empty {
					abort()
				}
			}()
		}
	}
	all := slices.Concat(*c.rules.Load(), kept)
	c.rules.Store(&all)
	return kept
}

// wakeRules makes the invariants take a sample, because a step may have changed a state.
func (c *Coordinator) wakeRules() {
	for _, k := range *c.rules.Load() {
		select {
		case k.bound.wake <- struct{}{}:
		default:
		}
	}
}

// judgeRules ends the sampling, and records the verdicts.
func (c *Coordinator) judgeRules(ctx context.Context, rules []*keptRule) {
	for _, k := range rules {
		close(k.ending)
	}
	c.wakeRules()
	for _, k := range rules {
		if k.done != nil {
			<-k.done
		} else if k.verdict.Err == "" {
			k.verdict = c.judgeEvents(ctx, k)
		}
		out := k.verdict
		out.Name, out.Line, out.Text = "count", k.Line, k.Text
		if k.Form == agree {
			out.Name = "agree"
		}
		if len(out.Violations) > 0 { // it has the time of the violation, so that its consequences come after it
			out.Explanation = c.explain(record.Verdict{At: out.Start, Violations: out.Violations, Evidence: out.Evidence})
		} else {
			out.Start, out.OK = c.Now(), out.Err == ""
		}
		c.opt.Book.Write(record.Change{Invariant: &out})
	}
}

// keepState samples the peers until the steps have ended, and returns the first violation. A violation
// that has begun by then gets its time to end.
func (c *Coordinator) keepState(ctx context.Context, k *keptRule) (out record.Invariant) {
	grace, rule := k.Limit.V, k.bound.Rule
	if rule.Agree {
		grace = cmp.Or(grace, spreadTime)
	}
	rule.Least = 0 // until it has been reached
	var applied, lastRound int
	var end time.Duration
	s, err := c.sample(ctx, k.bound, func(s *sampler) bool {
		if out.Violations != nil { // only the truths are of further interest
			return !rule.Agree && (!isClosed(k.ending) || s.lingers(out.Start))
		}
		if k.bound.Applies(s.samples()) {
			applied, rule = applied+1, k.bound.Rule
		}
		now := c.Now()
		if against := s.confirm(ctx, rule, grace); against != nil {
			out.Start, out.Evidence = now, s.broken(against, now)
			out.Violations = []record.Violation{{Message: rule.Describe(against, now), Proof: out.Evidence.Events}}
			return true
		}
		if lastRound == 0 && isClosed(k.ending) {
			lastRound, end = s.rounds, now // this round may have begun before the last step ended
			c.wakeRules()
		}
		pending := grace > 0 && now <= end+grace+samplePause && rule.Against(s.samples(), now) != nil
		return lastRound == 0 || !s.heardAfter(lastRound) || pending
	})
	switch {
	case out.Violations != nil:
	case err != nil:
		out.Err = err.Error()
	case applied == 0:
		out.Err, out.Empty = nothingToJudge+k.whyEmpty(s), true
	default:
		out.Basis = fmt.Sprintf("rests on %d of %s", applied, command.Counted(s.rounds, "sample"))
	}
	return out
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

// whyEmpty says why no sample has put the rule to the test.
func (k *keptRule) whyEmpty(s *sampler) string {
	why := "it was never true at any peer"
	switch {
	case k.Form == agree:
		why = "no two peers had a value at the same time"
	case !s.answered:
		why = "no peer answered"
	case k.bound.Least > 1:
		why = fmt.Sprintf("it was never true at %d peers", k.bound.Least)
	}
	last := s.samples()[0]
	return fmt.Sprintf("%s; last seen at %s: %s", why, last.Peer, command.Clean(last.Seen))
}

// latestEvents returns what the applications of some peers had logged last.
func (c *Coordinator) latestEvents(of []expect.Sample, until time.Duration) (out []record.Event) {
	const peers, perPeer = 4, 2
	for _, s := range of[:min(len(of), peers)] {
		most := len(out) + perPeer
		for _, e := range slices.Backward(c.EventsOf(s.Peer)) {
			if len(out) < most && e.At <= until && e.GetCustom() != nil {
				out = slices.Insert(out, 0, e)
			}
		}
	}
	slices.SortStableFunc(out, func(a, b record.Event) int { return cmp.Compare(a.At, b.At) })
	return out
}

// judgeEvents judges a rule about events. If too few peers have logged one, it gives the others their time.
func (c *Coordinator) judgeEvents(ctx context.Context, k *keptRule) (out record.Invariant) {
	r, end := k.bound, c.Now()
	ctx, stop := context.WithTimeout(ctx, cmp.Or(k.Limit.V, spreadTime))
	defer stop()
	tally, tooFew := expect.NewTally(r.Rule), ""
	var breaches []expect.Breach
	c.followEvents(ctx, r, func() bool {
		for _, name := range r.names {
			tally.Take(name, r.probes[name], c.EventsOf(name))
		}
		if breaches = tally.Breaches(); r.Least > 0 {
			tooFew = tally.Unmet(end)
		}
		return breaches == nil && tooFew != ""
	})
	c.addEventTruths(r, tally, breaches)
	for _, b := range breaches[:min(len(breaches), invariant.Most)] {
		out.Start, out.Violations = breaches[0].At, append(out.Violations, b.Violation)
	}
	switch incomplete := c.incomplete(); {
	case breaches != nil:
		out.Evidence = breaches[0].Evidence()
	case incomplete != nil:
		return record.Invariant{Err: incomplete.Error()}
	case tally.Nothing() != "":
		return record.Invariant{Err: nothingToJudge + tally.Nothing(), Empty: true}
	case tooFew != "":
		out.Start, out.Violations = c.Now(), []record.Violation{{Message: "too few peers: " + tooFew}}
	}
	out.Basis = "rests on " + command.Counted(tally.Events, "event")
	return out
}
