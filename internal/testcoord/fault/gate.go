package fault

import (
	"context"
	"math/rand/v2"

	"peerlab.example/peerlab/internal/chaos"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/lib/sleep"
)

// Gate injects faults between the steps of a suite that was not written for faults. A peer is
// "back" once it has been restarted or thawed after a fault.
//
// A step that only waits can overlap with new faults. Any other step is urgent: it could fail just
// because something is late. Invariant: no fault begins while an urgent step runs, and no step
// starts while a fault is beginning. Otherwise, a correct program could fail the suite.
type Gate struct {
	// steps is about how many steps the suite has.
	steps int
	// spared are the peers whose machines get no faults.
	spared []string
	claims *peerClaims // knows which peers are not back yet
	// closed ends when Close is called. No fault begins after that.
	closed     context.Context
	markClosed context.CancelFunc

	monitor
	// These count the running steps that are urgent, that only wait, and that forbid kills, stops
	// and moves.
	urgent, waitOnly, guarded int
	beginning                 bool   // whether a fault is beginning
	countdown                 int    // the number of steps until the next fault is due
	due                       func() // wakes the source of faults when countdown reaches 0
}

// NewGate returns a gate for about this many steps. Random faults leave the machines of spared peers alone.
func (t *Table) NewGate(steps int, spared []string) *Gate {
	g := &Gate{steps: steps, spared: spared, claims: t.claims}
	g.closed, g.markClosed = context.WithCancel(context.Background())
	return g
}

// Close lets no more faults begin.
func (g *Gate) Close() { g.markClosed() }

// stepPause is the time before each step in which faults can begin.
const stepPause = 10 * Tick

// Enter is called before a step. It gives faults a chance to begin, and then waits until all peers
// are back. If onlyWaits is set, faults may also begin during the step. If guarded is set, no peer
// is killed, stopped or moved until leave is called.
func (g *Gate) Enter(ctx context.Context, onlyWaits, guarded bool) (leave func()) {
	guard := 0
	if guarded {
		guard = 1
	}
	g.update(func() { g.guarded += guard })
	_ = sleep.For(ctx, Tick) // lets the Source call untilSomeStep, which sets countdown
	g.update(func() {
		if g.countdown--; g.countdown == 0 {
			g.due()
		}
	})
	_ = sleep.For(ctx, stepPause)
	// Calm counts this step as urgent. Its release is dropped on purpose: leave decrements the
	// counter.
	g.Calm(ctx)
	running := &g.urgent
	if onlyWaits {
		running = &g.waitOnly
		g.update(func() { g.urgent, g.waitOnly = g.urgent-1, g.waitOnly+1 })
	}
	return func() { g.update(func() { *running, g.guarded = *running-1, g.guarded-guard }) }
}

// Calm waits until all peers are back. No fault begins until release is called.
func (g *Gate) Calm(ctx context.Context) (release func()) {
	_ = g.updateWhen(context.WithoutCancel(ctx), func() bool {
		if !g.beginning {
			g.urgent++
		}
		return !g.beginning
	})
	_ = g.claims.allBack(ctx) // if ctx has ended, the step says so
	return func() { g.update(func() { g.urgent-- }) }
}

// faultContext returns a child of ctx that also ends when the gate is closed.
func (g *Gate) faultContext(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, stop := context.WithCancel(ctx)
	context.AfterFunc(g.closed, stop)
	return ctx, stop
}

// awaitGap waits until a fault may begin. The steps wait until done is called.
func (g *Gate) awaitGap(ctx context.Context) (done func(), err error) {
	err = g.updateWhen(ctx, func() bool {
		g.beginning = g.urgent == 0
		return g.beginning
	})
	return func() { g.update(func() { g.beginning = false }) }, err
}

// dropUnsafe edits free, the peers that each kind of fault can hit. It removes the spared peers
// from the faults of machines, and it removes kills, stops and moves while a guarded step runs.
func (g *Gate) dropUnsafe(free map[chaos.Kind][]string) {
	ofMachines := []chaos.Kind{chaos.Kill, chaos.Stop, chaos.Move, chaos.Freeze, chaos.Disk, chaos.Clock}
	for _, k := range append(ofMachines, chaos.DiskKinds...) {
		free[k] = phrase.Without(free[k], g.spared)
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.guarded > 0 {
		delete(free, chaos.Kill)
		delete(free, chaos.Stop)
		delete(free, chaos.Move)
	}
}

// untilSomeStep returns a context that ends just before a randomly chosen later step. The Source
// cuts its pause short then, so even a suite that takes no time gets several faults. wait blocks
// until that step comes, or until all running steps only wait.
func (g *Gate) untilSomeStep(ctx context.Context, random *rand.Rand) (_ context.Context, wait func()) {
	ctx, stop := context.WithCancel(ctx)
	g.update(func() { g.countdown, g.due = 1+random.IntN(1+g.steps/3), stop })
	return ctx, func() {
		defer stop()
		_ = g.updateWhen(ctx, func() bool { return g.waitOnly > 0 && g.urgent == 0 })
	}
}
