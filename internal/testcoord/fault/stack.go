package fault

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"

	"peerlab.example/peerlab/internal/chaos"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/testcoord/crew"
)

// This file has the faults of disks, clocks and the bootstrap service. Such a target is in only one
// state at a time, but its faults can overlap. So each target has a stack of faults, and the top
// one applies. When it ends, the one below applies again. Without the stack, the end of a short
// fault would also heal a longer one.

// faultTarget is something that has a stack of faults: the clock of a peer, one aspect of its disk
// (full or read-only, failing, or slow), or the bootstrap service.
type faultTarget struct {
	kind chaos.Kind
	peer string
}

// faultStack has the active faults of one target. The last one applies.
type faultStack struct {
	// mu is the lock of the stack. It is a ChanMutex because a change may take time, and waiting
	// for a sync.Mutex would stop virtual time.
	mu crew.ChanMutex
	// layers are the faults, oldest first. A writer holds both mu and Table.mu.
	layers []*stackedFault
	// syncs is how many syncs of the disk had been failed or delayed when the stack was last
	// locked. mu guards it.
	syncs int
}

// stackedFault is a fault in a stack.
type stackedFault struct {
	chaos.Fault
	played bool     // whether it comes from chaos or a "faults" block, and not from a step of its own
	hit    sync.Map // the set of peers at which it has failed or delayed a sync
}

// intact is the state of a target without faults.
var intact = &stackedFault{Fault: chaos.Fault{State: chaos.Intact}}

func top(layers []*stackedFault) *stackedFault {
	if len(layers) == 0 {
		return intact
	}
	return layers[len(layers)-1]
}

// targets returns what a fault hits. The repair of a disk covers all its stacks.
func (l *stackedFault) targets() (all []faultTarget) {
	kinds := []chaos.Kind{l.Kind}
	switch {
	case l.Kind == chaos.Bootstrap:
		return []faultTarget{{kind: l.Kind}}
	case l.Kind == chaos.Disk && l.State == chaos.Intact:
		kinds = diskStacks
	}
	for _, name := range l.Peers {
		for _, kind := range kinds {
			all = append(all, faultTarget{kind, name})
		}
	}
	return all
}

// push puts a fault on the stack of each of its targets, and end removes it again. A fault without
// a duration replaces the whole stack.
func (t *Table) push(ctx context.Context, l *stackedFault) (end func() error, err error) {
	targets := l.targets()
	err = each(targets, func(target faultTarget) error {
		return t.change(ctx, target, func(layers []*stackedFault) []*stackedFault {
			if l.For == 0 {
				layers = nil
			}
			return append(layers, l)
		})
	})
	return func() error {
		return each(targets, func(target faultTarget) error {
			return t.remove(context.WithoutCancel(ctx), target, func(other *stackedFault) bool { return other == l })
		})
	}, err
}

// remove ends the matching faults of a target.
func (t *Table) remove(ctx context.Context, target faultTarget, match func(*stackedFault) bool) error {
	return t.change(ctx, target, func(layers []*stackedFault) []*stackedFault { return slices.DeleteFunc(layers, match) })
}

// change edits a stack, and applies its new top. If that fails, the stack gains nothing.
func (t *Table) change(ctx context.Context, target faultTarget, edit func([]*stackedFault) []*stackedFault) (err error) {
	s := t.lock(target)
	defer s.mu.Unlock()
	layers := edit(slices.Clone(s.layers))
	oldTop, newTop := top(s.layers), top(layers)
	// The bootstrap service returns an error if it is stopped twice. That is the user's mistake
	// only if two plain steps do it. If chaos or a "faults" block is involved, skip the second
	// stop.
	sameState := target.kind == chaos.Bootstrap && oldTop.State == newTop.State
	redundant := sameState && (oldTop.played || newTop.played)
	if oldTop != newTop && !redundant {
		err = t.apply(ctx, target, oldTop, newTop)
	}
	onlyRemoves := newTop == intact || slices.Contains(s.layers, newTop)
	if err == nil || onlyRemoves {
		t.set(s, layers)
	}
	return err
}

// apply changes the real target when the top of its stack changes from previous to next.
func (t *Table) apply(ctx context.Context, target faultTarget, previous, next *stackedFault) error {
	switch target.kind {
	case chaos.Failing, chaos.Slow:
		return t.applySyncFault(target, previous, next)
	case chaos.Disk:
		return t.crew.SetDisk(target.peer, next.State)
	case chaos.Clock:
		return t.crew.SetClock(target.peer, next.Skew)
	default:
		return t.config.Bootstrap(ctx, next.State != chaos.Intact)
	}
}

// lock locks the stack of a target, and returns it. The caller unlocks it with s.mu.Unlock. It
// first credits the syncs since the previous lock, while the stack still has the faults that
// affected them.
func (t *Table) lock(target faultTarget) *faultStack {
	t.mu.Lock()
	s := t.stacks[target]
	if s == nil {
		s = &faultStack{mu: crew.NewChanMutex()}
		t.stacks[target] = s
	}
	t.mu.Unlock()
	s.mu.Lock()
	t.creditSyncs(target, s)
	return s
}

func (t *Table) set(s *faultStack, layers []*stackedFault) {
	t.mu.Lock()
	defer t.mu.Unlock()
	s.layers = layers
}

// Forget empties the stacks of some peers, because a step has repaired their disks or clocks as a
// side effect.
func (t *Table) Forget(kind chaos.Kind, names []string) {
	repair := &stackedFault{Fault: chaos.Fault{Kind: kind, Peers: names, State: chaos.Intact}}
	for _, target := range repair.targets() {
		s := t.lock(target)
		t.set(s, nil)
		s.mu.Unlock()
	}
}

// restoreClock gives a restarted peer the clock skew of its previous process.
func (t *Table) restoreClock(ctx context.Context, name string) error {
	target := faultTarget{chaos.Clock, name}
	s := t.lock(target)
	defer s.mu.Unlock()
	if len(s.layers) == 0 || !t.crew.Runs(name) { // a corrupted peer may stay down
		return nil
	}
	return t.apply(ctx, target, intact, top(s.layers))
}

func (s *faultStack) timed() bool {
	return s != nil && slices.ContainsFunc(s.layers, func(l *stackedFault) bool { return l.For > 0 })
}

// hasTimedFault reports whether a target has a fault that will end by itself.
func (t *Table) hasTimedFault(target faultTarget) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.stacks[target].timed()
}

// Pending reports whether a stall (a paused goroutine) is active, or whether any peer, disk or
// clock, or the bootstrap service, has a fault that will end by itself.
func (t *Table) Pending() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.stalls.Load()+t.pendingRestores.Load() > 0 {
		return true
	}
	stacks := slices.Collect(maps.Values(t.stacks))
	return slices.ContainsFunc(stacks, (*faultStack).timed)
}

// each calls a function for each element, and returns all errors.
func each[T any](all []T, do func(T) error) error {
	return errors.Join(phrase.Each(all, do)...)
}
