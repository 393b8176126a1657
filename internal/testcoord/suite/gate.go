package suite

import (
	"context"
	"math/rand/v2"

	"peerlab.example/peerlab/internal/sleep"
	"peerlab.example/peerlab/internal/testcoord/expect"
)

// gate keeps faults between steps out of the steps that are hurried: those that fail if something is late.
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
	guard := 0
	if s.exposure == guarded {
		guard = 1
	}
	g.do(func() { g.guarded += guard })
	g.start(c)
	_ = sleep.For(ctx, tick) // so that chaos can choose its step
	g.do(func() {
		if g.countdown--; g.countdown == 0 {
			g.due()
		}
	})
	_ = sleep.For(ctx, breather)
	g.hurry(ctx, c)
	running := &g.hurried
	if lingers(s) {
		running = &g.lingering
		g.do(func() { g.hurried, g.lingering = g.hurried-1, g.lingering+1 })
	}
	return func() { g.do(func() { *running, g.guarded = *running-1, g.guarded-guard }) }
}

// hurry counts a step during which no fault may begin, and waits until all peers are back.
func (g *gate) hurry(ctx context.Context, c *Coordinator) {
	_ = g.when(context.WithoutCancel(ctx), func() bool {
		if !g.striking {
			g.hurried++
		}
		return !g.striking
	})
	_ = c.claims.allBack(ctx) // if ctx has ended, the step says so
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
