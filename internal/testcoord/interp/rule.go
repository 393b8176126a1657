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

// bindRule returns the rule for some peers, with the values of its variables. lasts is set if it must stay true.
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

// hold evaluates a rule that must stay true.
func (c *Coordinator) hold(ctx context.Context, r *rule.Rule) record.Verdict {
	v := c.evaluator.Hold(ctx, r)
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
