package fault

import (
	"context"
	"slices"
	"sync"
)

// monitor guards a state, and lets goroutines wait for a change of it.
type monitor struct {
	mu      sync.Mutex
	changed chan struct{} // guarded by mu; nil if nobody waits
}

// update calls change with the lock, and wakes the waiting goroutines.
func (m *monitor) update(change func()) {
	_ = m.updateWhen(context.Background(), func() bool { change(); return true })
}

// updateWhen calls try with the lock after each change, until try returns true or ctx ends. try may
// change the state only if it returns true, because only then are the waiting goroutines woken.
func (m *monitor) updateWhen(ctx context.Context, try func() bool) error {
	for {
		m.mu.Lock()
		if try() {
			if m.changed != nil {
				close(m.changed)
			}
			m.changed = nil
			m.mu.Unlock()
			return nil
		}
		if m.changed == nil {
			m.changed = make(chan struct{})
		}
		changed := m.changed
		m.mu.Unlock()
		select {
		case <-changed:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// peerClaims lets steps and timed faults take turns at a peer. A kill or a freeze waits for the
// commands that run there, and a command waits until its peer is back.
//
// Invariant: no step uses a peer while a fault holds it. Otherwise, chaos would fail ordinary
// commands of the suite, which are not written to survive a kill.
type peerClaims struct {
	monitor
	stepUsers     map[string]int  // for each peer, how many steps are using it
	waitingFaults map[string]int  // for each peer, how many faults wait to take it down
	heldByFault   map[string]bool // the peers that a fault keeps down or frozen
	// awaited counts, for each peer, the faults of chaos and "faults" blocks that hold it or wait
	// for it.
	awaited map[string]int
	// wanted counts the faults that were due at each peer so far. taken counts those that have got
	// their peer, and returned those that have released it.
	wanted          map[string]int
	taken, returned int
}

// bootstrapClaim stands for the bootstrap service in claims. No peer has this name.
const bootstrapClaim = "the bootstrap service"

func newClaims() *peerClaims {
	return &peerClaims{
		stepUsers: map[string]int{}, waitingFaults: map[string]int{},
		heldByFault: map[string]bool{}, awaited: map[string]int{}, wanted: map[string]int{},
	}
}

// use waits until a step can use some peers.
func (c *peerClaims) use(ctx context.Context, names []string) (release func(), err error) {
	var taken []string
	release = func() { c.release(taken) }
	for _, name := range names {
		err := c.updateWhen(ctx, func() bool {
			if !c.usable(name) {
				return false
			}
			c.stepUsers[name]++
			return true
		})
		if err != nil {
			release()
			return nil, err
		}
		taken = append(taken, name)
	}
	return release, nil
}

// useAny waits until a step can use n of some peers, and takes the first n usable ones.
func (c *peerClaims) useAny(ctx context.Context, names []string, n int) (taken []string, release func(), err error) {
	err = c.updateWhen(ctx, func() bool {
		var found []string
		for i := 0; i < len(names) && len(found) < n; i++ {
			if c.usable(names[i]) {
				found = append(found, names[i])
			}
		}
		if len(found) < n {
			return false
		}
		for _, name := range found {
			c.stepUsers[name]++
		}
		taken = found
		return true
	})
	return slices.Clone(taken), func() { c.release(taken) }, err
}

// usable reports whether a step may use a peer. A waiting fault has priority, unless other steps
// already use the peer. The caller holds the lock.
func (c *peerClaims) usable(name string) bool {
	return !c.heldByFault[name] && (c.waitingFaults[name] == 0 || c.stepUsers[name] > 0)
}

// release ends the use of some peers by a step.
func (c *peerClaims) release(names []string) {
	c.update(func() {
		for _, name := range names {
			c.stepUsers[name]--
		}
	})
}

// want announces a fault at a peer. The caller must then call take, which blocks until the peer is
// free, and holds it for the fault until release is called. waits reports whether the peer is busy
// now.
func (c *peerClaims) want(name string) (take func(context.Context) (release func(), err error), waits bool) {
	c.update(func() {
		c.waitingFaults[name]++
		c.wanted[name]++
		waits = c.stepUsers[name] > 0 || c.heldByFault[name] || c.waitingFaults[name] > 1
	})
	return func(ctx context.Context) (func(), error) {
		defer c.update(func() { c.waitingFaults[name]-- })
		err := c.updateWhen(ctx, func() bool {
			if c.stepUsers[name] > 0 || c.heldByFault[name] {
				return false
			}
			c.heldByFault[name] = true
			c.taken++
			return true
		})
		return func() { c.giveBack(name) }, err
	}, waits
}

// giveBack ends the hold of a fault on a peer.
func (c *peerClaims) giveBack(name string) {
	c.update(func() {
		delete(c.heldByFault, name)
		c.returned++
	})
}

// counts returns the fields of the same names. wanted is the sum for some peers.
func (c *peerClaims) counts(names []string) (wanted, taken, returned int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, name := range names {
		wanted += c.wanted[name]
	}
	return wanted, c.taken, c.returned
}

// reserve makes new steps wait for a peer that is restarting, until release is called. It does not
// wait for the steps that already use the peer, because they may be waiting for its return.
func (c *peerClaims) reserve(name string) (release func()) {
	c.update(func() { c.waitingFaults[name]++ })
	return func() { c.update(func() { c.waitingFaults[name]-- }) }
}

// isFree reports whether no fault has a peer, or waits for it.
func (c *peerClaims) isFree(name string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return !c.heldByFault[name] && c.waitingFaults[name] == 0
}

// anyAway reports whether a fault has one of some peers, or the bootstrap service.
func (c *peerClaims) anyAway(names []string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.heldByFault[bootstrapClaim] || slices.ContainsFunc(names, func(name string) bool { return c.heldByFault[name] })
}

// expectReturn registers a fault that will take a peer down and bring it back. The caller calls
// over when the fault has ended.
func (c *peerClaims) expectReturn(name string) (over func()) {
	c.update(func() { c.awaited[name]++ })
	return func() { c.update(func() { c.awaited[name]-- }) }
}

// allBack waits until the faults that expectReturn has registered are over. It ignores those at a
// peer that a step uses, because they are still waiting for that step.
func (c *peerClaims) allBack(ctx context.Context) error {
	return c.updateWhen(ctx, func() bool {
		for name, n := range c.awaited {
			if n > 0 && c.stepUsers[name] == 0 {
				return false
			}
		}
		return true
	})
}
