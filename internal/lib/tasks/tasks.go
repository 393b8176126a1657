// Package tasks owns the goroutines that run an application's timers and handlers. A Group travels
// in a context, so that app.Every finds the application that it belongs to.
package tasks

import (
	"context"
	"fmt"
	"sync"
)

// Group is a set of goroutines that stop together. It is safe for concurrent use.
type Group struct {
	// Guard calls f, and may recover from its panic. name describes f in the report of a panic. It
	// returns false if f has panicked.
	Guard func(name string, f func()) bool

	ctx    context.Context
	cancel context.CancelFunc

	// A child group belongs to an application that runs inside this group's application. Its
	// context derives from childParent, and not from ctx, so that Stop can decide whether to cancel
	// it.
	childParent    context.Context
	cancelChildren context.CancelFunc

	mu      sync.Mutex
	running int           // guarded by mu
	idle    chan struct{} // guarded by mu; closed when running falls to 0
}

type groupKey struct{}

// owner is what a context holds under groupKey.
type owner struct {
	group *Group
	// done is the Done channel of the context that was passed to Attach. Of uses it to recognize
	// that context.
	done <-chan struct{}
}

// New returns a group. If ctx carries a group, the new one is its child, and has its Guard.
// Cancelling ctx has no effect.
func New(ctx context.Context) *Group {
	g, parent := &Group{Guard: func(_ string, f func()) bool { f(); return true }}, context.Background()
	if o, ok := ctx.Value(groupKey{}).(owner); ok {
		g.Guard, parent = o.group.Guard, o.group.childParent
	}
	g.ctx, g.cancel = context.WithCancel(parent)
	g.childParent, g.cancelChildren = context.WithCancel(context.Background())
	g.ctx = g.Attach(g.ctx)
	return g
}

// Context returns a context that carries g, and ends when g is cancelled.
func (g *Group) Context() context.Context { return g.ctx }

// Attach returns a context that carries g. Work that is started with this context runs as long as g
// does, even if ctx is cancelled sooner, for example because it is only a startup timeout. See Of.
func (g *Group) Attach(ctx context.Context) context.Context {
	return context.WithValue(ctx, groupKey{}, owner{g, ctx.Done()})
}

// Of returns the group that ctx carries, or a new group if it has none. It also returns the context
// in which new work should run.
//
// The context that was passed to Attach may be only a startup timeout, which must not end the work.
// So if ctx has that same cancellation, Of removes it, and the work must watch the group's Context
// to learn when to end. If the caller has since derived a context with its own cancellation or
// deadline, that applies.
func Of(ctx context.Context) (*Group, context.Context) {
	o, ok := ctx.Value(groupKey{}).(owner)
	if !ok {
		return New(ctx), ctx
	}
	endsWithAttached := o.done == ctx.Done()
	endsWithGroup := o.done == o.group.ctx.Done() // this cancellation must stay
	if endsWithAttached && !endsWithGroup {
		return o.group, context.WithoutCancel(ctx)
	}
	return o.group, ctx
}

// Go calls f in a new goroutine, unless g is cancelled.
func (g *Group) Go(f func()) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.ctx.Err() != nil {
		return
	}
	if g.running++; g.running == 1 {
		g.idle = make(chan struct{})
	}
	go func() {
		defer g.finish()
		f()
	}()
}

func (g *Group) finish() {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.running--; g.running == 0 {
		close(g.idle)
	}
}

// Cancel ends the context of g.
func (g *Group) Cancel() { g.cancel() }

// Stop cancels g. If goroutines are running at that moment, it cancels the child groups, for which
// they may be waiting, and then waits for the goroutines until ctx is done. If none is running, a
// child lives until its own Stop, so that an application that is stopping can still use the
// application inside it.
func (g *Group) Stop(ctx context.Context) error {
	g.cancel()
	g.mu.Lock()
	running, idle := g.running, g.idle
	g.mu.Unlock()
	if running == 0 {
		return nil
	}
	g.cancelChildren()
	select {
	case <-idle:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("wait for the functions of app.Every and app.Remote: %w", context.Cause(ctx))
	}
}
