package suite

import (
	"context"
	"math"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/expect"
	"peerlab.example/peerlab/internal/testcoord/rule"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// Rule is "[at most|at least] N of WHO … CONDITION", "WHO … agree on VALUE" or "WHO … satisfy NAME". It follows
// the word expect, sometimes or invariant. An invariant can also be "WHO … CONDITION".
type Rule struct {
	Form ruleForm
	// N is the count, or 0 if the form has none.
	N words.Value[int]
	// Probe asks one peer for the CONDITION or the VALUE.
	Probe words.Value[expect.Probe]
	// Condition is the text of Probe.
	Condition string
	When      expect.When
	Limit     words.Value[time.Duration]
}

// ruleRows are the forms of RULE, for the manual and for completion.
var ruleRows = []row{
	{`[at most\|least] N of WHO [within\|always D] CONDITION`, "counts peers"},
	{`WHO [within\|always D] agree on VALUE`, "compares them"},
	{`WHO [within\|always D] satisfy NAME`, "judges their answers [together](#rules-over-all-peers)"},
}

// ruleForm says what a rule asks of its peers.
type ruleForm string

const (
	exactly ruleForm = ""        // N of WHO CONDITION
	atMost  ruleForm = "most"    // at most N of WHO CONDITION
	atLeast ruleForm = "least"   // at least N of WHO CONDITION
	agree   ruleForm = "agree"   // WHO agree on VALUE
	satisfy ruleForm = "satisfy" // WHO satisfy NAME
	each    ruleForm = "each"    // WHO CONDITION
)

// checkSize returns an error if the rule needs more peers than it is about.
func (r *Rule) checkSize(col, peers int) error {
	switch {
	case r.Form == agree && peers < 2:
		return words.Wrong(col, "", "agreement needs two peers or more, and this line is about %d", peers)
	case r.N.V > peers || peers == 0:
		return words.Wrong(col, "", "this line counts to %d, but is about only %s", r.N.V, phrase.Counted(peers, "peer"))
	}
	return nil
}

// checkLasting returns an error if a rule cannot judge a probe over a stretch of time.
func checkLasting(col int, probe expect.Probe) error {
	if probe.Basis == expect.Log && !probe.Event.Count.Lasts() {
		return words.Wrong(col, "", `the number of events only grows, so this rule needs "x >= N" with N from 1`)
	}
	return nil
}

// bindRule returns the rule for some peers, with the values of its variables. lasts is set if it must stay true.
func (c *Coordinator) bindRule(r *Rule, line int, names []string, vars words.Vars, lasts bool) (*rule.Rule, error) {
	probes, err := c.bindProbes(r.Probe, names, vars)
	if err != nil {
		return nil, err
	}
	// The parser cannot make these checks for a line with variables.
	if lasts {
		for _, probe := range probes {
			if err := checkLasting(0, probe); err != nil {
				return nil, err
			}
		}
	}
	if err := r.checkSize(0, len(names)); err != nil {
		return nil, err
	}
	out := &rule.Rule{
		Bounds: r.bounds(), Peers: names, Probes: probes, Limit: r.Limit.V, Line: line, Condition: r.Condition,
	}
	if out.Each { // the judge looks for a peer at which the condition is false
		out.Condition = "not " + r.Condition
		for name, probe := range probes {
			probes[name] = probe.Not()
		}
	}
	return out, nil
}

// bounds returns the form and the count of the rule in the terms of the judge.
func (r *Rule) bounds() rule.Bounds {
	switch r.Form {
	case atMost:
		return rule.Bounds{Most: r.N.V}
	case atLeast:
		return rule.Bounds{Least: r.N.V, Most: math.MaxInt}
	case agree:
		return rule.Bounds{Agree: true, Most: math.MaxInt}
	case satisfy:
		return rule.Bounds{Named: true, Most: math.MaxInt}
	case each:
		return rule.Bounds{Each: true}
	default:
		return rule.Bounds{Least: r.N.V, Most: r.N.V}
	}
}

// hold judges a rule that must stay true.
func (c *Coordinator) hold(ctx context.Context, r *rule.Rule) record.Verdict {
	v := c.judge.Hold(ctx, r)
	if len(v.Violations) > 0 { // in virtual time, a rule can break at 0, which in a verdict means no time
		v.At = max(v.At, time.Nanosecond)
	}
	return v
}

// bindProbes returns the probe of each peer.
func (c *Coordinator) bindProbes(probe words.Value[expect.Probe], names []string, vars words.Vars) (rule.Probes, error) {
	out := rule.Probes{}
	for _, name := range names {
		one, err := probe.Bind(words.AtPeer(name, c.Number(name), vars))
		if err != nil {
			return nil, err
		}
		out[name] = one
	}
	return out, nil
}
