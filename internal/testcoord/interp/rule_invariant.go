package interp

import (
	"context"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// holdInvariant watches an invariant that must be true across the peers during the whole run, such
// as that at most one is the leader. It samples them until stop is closed, and returns the verdict.
func (c *Coordinator) holdInvariant(ctx context.Context, r *suite.InvariantRule, stop <-chan struct{}) record.Verdict {
	bound, err := c.bindRule(&r.Rule, r.Line, r.Peers, c.Variable, true)
	if err != nil {
		return record.Undecided.Verdict("%v", err)
	}
	bound.Until = stop
	return c.hold(ctx, bound)
}
