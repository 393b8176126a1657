package suite

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"peerlab.example/peerlab/internal/testcoord/chaos"
	"peerlab.example/peerlab/internal/testcoord/expect"
	"peerlab.example/peerlab/internal/testcoord/fault"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// This file has "between steps": faults for a suite that was not written for them. They go on from the
// first init to the last of several sections. None begins during a step that has a time limit, and the
// next step waits until all peers are back. The parser plans them here, and fault.Gate keeps to the plan.

// exposure is how a step takes part in faults between steps.
type exposure byte

const (
	sheltered exposure = iota // it comes before or after them
	exposed
	guarded // a later step expects an event that this step may cause; a killed peer would miss it
)

// betweenPlan is what the parser knows about faults between steps.
type betweenPlan struct {
	step   *Step    // the line "lab chaos" or the block "faults"
	last   *Step    // the section at which the faults end, or nil
	steps  int      // how often exposed steps run
	spared []string // peers whose state a restart or a fault would change: the suite has stopped or broken a part
}

// errNoPlace is the mistake of a suite without steps for "between steps".
var errNoPlace = errors.New("there is no place for faults; they need a step after the first init")

func errTwice(first *betweenPlan) error {
	return fmt.Errorf("line %d already adds faults between steps", first.step.Line)
}

// between plans the faults of a line with the words "between steps".
func (p *parser) between(l words.Line) error {
	switch {
	case len(p.blocks) > 0 || len(p.step.Conditions) > 0 || p.step.Background || p.typed():
		return words.Wrong(l.Col(0), "", "these faults are for a whole suite, so the line takes no block, condition, & or prompt")
	case p.suite.between != nil:
		return words.Wrong(l.Col(0), "", "%s", errTwice(p.suite.between))
	}
	plan := &betweenPlan{step: p.step}
	p.suite.between = plan
	p.atEnd(l, func() error {
		p.suite.Steps = slices.DeleteFunc(p.suite.Steps, func(s *Step) bool { return s == plan.step })
		if plan.expose(p.suite, p.Names.Peers); plan.steps == 0 && len(p.errs) == 0 {
			return words.Wrong(l.Col(0), "", "%s", errNoPlace)
		}
		plan.step.Background = true
		return nil
	})
	return nil
}

// eachStep calls visit for steps and those in their blocks, with how often they run.
func eachStep(steps []*Step, times int, visit func(s *Step, times int)) {
	for _, s := range steps {
		visit(s, times)
		if r, ok := s.Action.(*Repeat); ok {
			eachStep(s.Body, times*max(1, r.Times.V), visit)
		} else {
			eachStep(s.Body, times, visit)
		}
	}
}

// expose sets the exposure of the steps.
func (b *betweenPlan) expose(s *Suite, peers []string) {
	b.last = lastSection(s.Steps)
	var group []*Step // the steps since the first command after the latest expectation
	open, judged := !s.NeedsInit(), true
	over := false
	eachStep(s.Steps, 1, func(step *Step, times int) {
		if over = over || step == b.last; over || len(step.Body) > 0 || step.is(heading) {
			return
		}
		if open && step.Filter == "" {
			step.exposure, b.steps = exposed, b.steps+times
			group = append(group, step)
		}
		switch a := step.Action.(type) {
		case hasCommand:
			if open = open || a.command().Name == "init"; judged {
				group, judged = nil, false
			}
		case *Expect:
			if judged = true; expect.BasisOf(a.Predicate.V) == expect.Log && a.When == expect.Within {
				for _, earlier := range group {
					earlier.exposure = guarded
				}
			}
		}
		if step.is(sparesPeers) {
			b.spared = append(b.spared, step.Peers.V.Of(peers)...)
		}
	})
}

// lastSection returns the last section outside of blocks, or nil if no section comes before it.
func lastSection(steps []*Step) (last *Step) {
	sections := 0
	eachStep(steps, 1, func(s *Step, _ int) {
		if !s.is(heading) || s.File != "" {
			return
		}
		if sections++; sections > 1 && slices.Contains(steps, s) {
			last = s
		}
	})
	return last
}

// extraTime returns how much longer the suite may take with the faults.
func (b *betweenPlan) extraTime() (longest time.Duration) {
	if b == nil {
		return 0
	}
	switch a := b.step.Action.(type) {
	case *Chaos:
		longest = max(a.Longest.V, chaos.DefaultLongest)
	case *Faults:
		for _, f := range a.List {
			longest = max(longest, f.For)
		}
	}
	return time.Duration(min(b.steps+1, 1000)) * longest
}

// betweenSteps runs a plan. The methods of a nil one do nothing.
type betweenSteps struct {
	*betweenPlan
	*fault.Gate
	started atomic.Bool
	start   func() // begins the step of the faults
	flow    *flow  // runs that step
}

// newBetween returns the faults between the steps that run with ctx, or nil if the suite has none.
func (c *Coordinator) newBetween(ctx context.Context) *betweenSteps {
	plan := c.suite.between
	if plan == nil {
		return nil
	}
	b := &betweenSteps{betweenPlan: plan, Gate: c.faults.NewGate(plan.steps, plan.spared), flow: c.newFlow(true)}
	b.start = func() { b.flow.runStep(ctx, plan.step) }
	return b
}

// enter lets faults begin before a step. The first exposed step starts them.
func (b *betweenSteps) enter(ctx context.Context, s *Step) (leave func()) {
	if b == nil || s.exposure == sheltered {
		return func() {}
	}
	if !b.started.Swap(true) {
		b.start()
	}
	return b.Enter(ctx, s.Background || s.is(lingers), s.exposure == guarded)
}

// end waits until all faults are over. If cut is set, it repairs them at once.
func (b *betweenSteps) end(cut bool) {
	if b != nil {
		b.Close()
		b.flow.endJobs(cut)
	}
}
