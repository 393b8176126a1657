package suite

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/sleep"
	"peerlab.example/peerlab/internal/testcoord/expect"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// This file has "between steps": faults for a suite that was not written for them. They go on from the
// first init to the last of several sections. None begins during a step that has a time limit, and the
// next step waits until all peers are back.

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

// between parses "between steps" at the end of a line, and returns the line without it.
func (p *parser) between(s *Span, l words.Line) (words.Line, error) {
	n := len(l.Words)
	if n < 3 || !l.Is(n-2, "between") || !l.Is(n-1, "steps") {
		return l, nil
	}
	switch {
	case len(p.blocks) > 0 || len(p.step.Conditions) > 0 || p.step.Background || p.Prompt:
		return l, words.Wrong(l.Col(n-2), "", "these faults are for a whole suite, so the line takes no block, condition, & or prompt")
	case p.suite.between != nil:
		return l, words.Wrong(l.Col(n-2), "", "%s", errTwice(p.suite.between))
	}
	s.Between, s.Typed = true, "between steps"
	plan := &betweenPlan{step: p.step}
	p.suite.between = plan
	p.atEnd(l, func() error {
		p.suite.Steps = slices.DeleteFunc(p.suite.Steps, func(s *Step) bool { return s == plan.step })
		if plan.expose(p.suite, p.Names.Peers); plan.steps == 0 && len(p.errs) == 0 {
			return words.Wrong(l.Col(n-2), "", "%s", errNoPlace)
		}
		plan.step.Background = true
		return nil
	})
	return l.Part(0, n-2), nil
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
		if over = over || step == b.last; over || len(step.Body) > 0 || step.Kind == "section" {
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
		if spares(step.Action) {
			b.spared = append(b.spared, step.Peers.V.Of(peers)...)
		}
	})
}

// lastSection returns the last section outside of blocks, or nil if no section comes before it.
func lastSection(steps []*Step) (last *Step) {
	sections := 0
	eachStep(steps, 1, func(s *Step, _ int) {
		if s.Kind != "section" || s.File != "" {
			return
		}
		if sections++; sections > 1 && slices.Contains(steps, s) {
			last = s
		}
	})
	return last
}

// spares reports whether an action stops something that init has started, or sets a disk or a clock.
func spares(a any) bool {
	switch a := a.(type) {
	case *Disk, *Clock:
		return true
	case hasCommand:
		name := a.command().Name
		verb := name[strings.LastIndexByte(name, ' ')+1:]
		return slices.Contains([]string{"leave", "stop", "shutdown", "shutdown-transport", "quit"}, verb)
	}
	return false
}

// extraTime returns how much longer the suite may take with the faults.
func (b *betweenPlan) extraTime() (longest time.Duration) {
	if b == nil {
		return 0
	}
	switch a := b.step.Action.(type) {
	case *Chaos:
		longest = max(a.Longest.V, 3*time.Second)
	case *Faults:
		for _, f := range a.List {
			longest = max(longest, f.For)
		}
	}
	return time.Duration(min(b.steps+1, 1000)) * longest
}

// gate lets faults between steps begin only at the right moments.
type gate struct {
	*betweenPlan
	monitor
	flow  *flow           // runs the step of the faults; nil until it has begun
	run   context.Context // of all steps
	over  context.Context
	close context.CancelFunc

	hurried, lingering, guarded int  // how many such steps are running
	striking                    bool // whether a fault is beginning
	countdown                   int  // the number of steps until due is called
	due                         func()
}

// newGate returns the gate for the steps that run with ctx. It is nil without a plan.
func newGate(ctx context.Context, plan *betweenPlan) *gate {
	if plan == nil {
		return nil
	}
	g := &gate{betweenPlan: plan, run: ctx}
	g.over, g.close = context.WithCancel(ctx)
	return g
}

// breather is the time before each step in which faults can begin.
const breather = 10 * tick

// lingers reports whether a step mainly lets time pass. Faults may begin at any moment of it.
func lingers(s *Step) bool {
	switch a := s.Action.(type) {
	case *Expect:
		return s.Background || a.When != expect.Within
	case *ExpectRule:
		return s.Background || a.When != expect.Within
	case *Sleep, *Chaos, *Faults, *Wait, *Barrier:
		return true
	}
	return s.Background || s.Kind == "workload"
}

// enter gives faults the chance to begin before a step, and waits until all peers are back.
func (g *gate) enter(ctx context.Context, c *Coordinator, s *Step) (leave func()) {
	if g == nil || s.exposure == sheltered {
		return func() {}
	}
	count := func(counter *int, if_ bool, n int) {
		if if_ {
			g.do(func() { *counter += n })
		}
	}
	count(&g.guarded, s.exposure == guarded, 1)
	g.start(c)
	_ = sleep.For(ctx, tick) // so that the faults can say what they wait for
	g.do(func() {
		if g.countdown--; g.countdown == 0 {
			g.due()
		}
	})
	_ = sleep.For(ctx, breather) // if ctx has ended, the step says so
	g.hurry(ctx)
	_ = c.claims.allBack(ctx)
	slow := lingers(s)
	count(&g.lingering, slow, 1)
	count(&g.hurried, slow, -1)
	return func() {
		count(&g.lingering, slow, -1)
		count(&g.hurried, !slow, -1)
		count(&g.guarded, s.exposure == guarded, -1)
	}
}

// hurry waits until no fault is beginning, and counts a step during which none may begin.
func (g *gate) hurry(ctx context.Context) {
	_ = g.when(context.WithoutCancel(ctx), func() bool {
		if !g.striking {
			g.hurried++
		}
		return !g.striking
	})
}

// start begins the step of the faults, unless it has begun.
func (g *gate) start(c *Coordinator) {
	first := false
	g.do(func() {
		if first = g.flow == nil; first {
			g.flow = c.newFlow(true)
		}
	})
	if first {
		g.flow.runStep(g.run, g.step)
	}
}

// end waits until all faults are over. If cut is set, it repairs them at once.
func (g *gate) end(cut bool) {
	if g == nil {
		return
	}
	if g.close(); g.flow != nil {
		g.flow.endJobs(cut)
	}
}

// open returns a context that ends when the faults must.
func (g *gate) open(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, stop := context.WithCancel(ctx)
	context.AfterFunc(g.over, stop)
	return ctx, stop
}

// gap waits until a fault may begin. The steps wait until done is called.
func (g *gate) gap(ctx context.Context) (done func(), err error) {
	err = g.when(ctx, func() bool {
		g.striking = g.hurried == 0
		return g.striking
	})
	return func() { g.do(func() { g.striking = false }) }, err
}

func (g *gate) guards() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.guarded > 0
}

// untilSomeStep returns a context that ends before one of the next steps, so that even a suite that
// takes no time gets several faults. done waits for that step, or for one that lingers.
func (g *gate) untilSomeStep(ctx context.Context, random *rand.Rand) (_ context.Context, done func()) {
	ctx, stop := context.WithCancel(ctx)
	g.do(func() { g.countdown, g.due = 1+random.IntN(1+g.steps/3), stop })
	return ctx, func() {
		defer stop()
		_ = g.when(ctx, func() bool { return g.lingering > 0 && g.hurried == 0 })
	}
}
