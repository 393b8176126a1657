package interp

import (
	"context"
	"time"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/expect"
	"peerlab.example/peerlab/internal/testcoord/rule"
	"peerlab.example/peerlab/internal/testcoord/suite"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// A rule is a check across several peers, such as that all agree on a value, or that at most one is
// the leader. Its probe is what it reads at each peer: a command or a metric. This file prepares a
// parsed rule for package rule, which evaluates it.

// bindRule returns the rule for the named peers, with its variables replaced by their values. lasts
// is set if the rule must stay true over time, and not just become true once.
func (c *Coordinator) bindRule(r *suite.Rule, line int, names []string, vars words.Vars, lasts bool) (*rule.Rule, error) {
	probes, err := c.bindProbes(r.Probe, names, vars)
	if err != nil {
		return nil, err
	}
	// The parser cannot make these checks for a line with variables.
	if lasts {
		for _, probe := range probes {
			if err := suite.CheckLasting(0, probe); err != nil {
				return nil, err
			}
		}
	}
	if err := r.CheckSize(0, len(names)); err != nil {
		return nil, err
	}
	out := &rule.Rule{
		Bounds: r.Bounds(), Peers: names, Probes: probes, Limit: r.Limit.V, Line: line, Condition: r.Condition,
	}
	if out.Each { // the evaluator looks for a peer at which the condition is false
		for name, probe := range probes {
			probes[name] = probe.Not()
		}
	}
	return out, nil
}

// hold watches a rule that must stay true, and returns its verdict.
func (c *Coordinator) hold(ctx context.Context, r *rule.Rule) record.Verdict {
	v := c.evaluator.Hold(ctx, r)
	// In virtual time, a rule can be violated at time 0, but an At of 0 means that the time is
	// unknown.
	if len(v.Violations) > 0 {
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
