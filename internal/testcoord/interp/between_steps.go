package interp

import (
	"context"
	"sync/atomic"

	"peerlab.example/peerlab/internal/testcoord/fault"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// betweenSteps implements "between steps", which adds faults to a suite that was not written for
// them. One background step injects the faults for as long as the suite runs, and the Gate lets
// them begin only when they cannot unfairly fail another step. Its methods do nothing on a nil
// receiver.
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

// enter is called before each step, and lets faults begin there. The caller calls leave after the
// step. Sheltered steps, those before the first fault or after the last, are left alone. The first
// other step starts the background step that injects the faults.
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
