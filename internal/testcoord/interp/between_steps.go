package interp

import (
	"context"
	"sync/atomic"

	"peerlab.example/peerlab/internal/testcoord/fault"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// betweenSteps injects the faults of "between steps". Its methods do nothing on a nil receiver.
type betweenSteps struct {
	*suite.BetweenPlan
	*fault.Gate
	started atomic.Bool
	start   func()      // begins the step of the faults
	runner  *stepRunner // runs that step
}

// newBetween returns the faults between the steps that run with ctx, or nil if the suite has none.
func (c *Coordinator) newBetween(ctx context.Context) *betweenSteps {
	plan := c.suite.Between
	if plan == nil {
		return nil
	}
	b := &betweenSteps{BetweenPlan: plan, Gate: c.faults.NewGate(plan.Steps, plan.Spared), runner: c.newStepRunner(true)}
	b.start = func() { b.runner.runStep(ctx, plan.Step) }
	return b
}

// enter lets faults begin before a step. The first exposed step starts them.
func (b *betweenSteps) enter(ctx context.Context, s *suite.Step) (leave func()) {
	if b == nil || s.Exposure == suite.Sheltered {
		return func() {}
	}
	if !b.started.Swap(true) {
		b.start()
	}
	return b.Enter(ctx, s.Background || s.Is(suite.OnlyWaits), s.Exposure == suite.Guarded)
}

// end waits until all faults are over. If cut is set, it repairs them at once.
func (b *betweenSteps) end(cut bool) {
	if b != nil {
		b.Close()
		b.runner.endJobs(cut)
	}
}
