package interp

import (
	"context"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// holdInvariant evaluates the rule until stop is closed.
func (c *Coordinator) holdInvariant(ctx context.Context, r *suite.InvariantRule, stop <-chan struct{}) record.Verdict {
	bound, err := c.bindRule(&r.Rule, r.Line, r.Peers, c.variable, true)
	if err != nil {
		return record.Undecided.Verdict("%v", err)
	}
	bound.Until = stop
	return c.hold(ctx, bound)
}
