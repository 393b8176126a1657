//go:build peerlab_seeded

// This file is added to Go's package runtime. Groups share package variables, which real processes do not.
// So the end of one group must not take a lock, a semaphore or a background worker away from the others.

package runtime

import "unsafe"

// owner returns the group for the goroutines, timers and channels that gp makes.
func (gp *g) owner() *SeededGroup {
	if gp.seeded.shares {
		return &seededShared
	}
	return gp.seeded.group
}

// SeededOwner returns the group for what the caller makes, or nil outside of the run.
//
//go:noinline
func SeededOwner() *SeededGroup { return getg().owner() }

// SeededShares reports whether all groups share what the caller makes.
//
//go:noinline
func SeededShares() bool { return getg().owner() == &seededShared }

// SeededOnce hides the work of a sync.Once from the run, until End is called: the caller does not yield at
// locks, and gets its random numbers back. So it does not matter who is the first to fill a cache. If the
// Once is shared or in a package variable, all groups share what it starts.
//
//go:noinline
func SeededOnce(once unsafe.Pointer, shared bool) (saved SeededOnceState) {
	r := &getg().seeded
	saved = SeededOnceState{r.SeededState, r.polls, r.shares}
	r.hidden, r.shares = true, r.shares || shared || isGoPointerWithoutSpan(once)
	return saved
}

// SeededOnceState is what SeededOnce has changed.
type SeededOnceState struct {
	state  SeededState
	polls  seededPolls
	shares bool
}

// End follows the work of the Once.
//
//go:noinline
func (s SeededOnceState) End() {
	r := &getg().seeded
	r.SeededState, r.polls, r.shares = s.state, s.polls, s.shares
}

func (r *seededG) addLock(mutex uintptr) {
	if int(r.locks) < len(r.mutexes) {
		r.mutexes[r.locks] = mutex
	}
	r.locks++
}

// startsServices reports whether a goroutine holds a mutex in a package variable, as a library does when it
// starts its only worker on first use. Nobody would start that worker again, so it outlives its group.
// It stays in the group, whose output, packets and file changes are discarded.
func (r *seededG) startsServices() bool {
	for _, mutex := range r.mutexes[:min(int(r.locks), len(r.mutexes))] {
		if mutex != 0 && isGoPointerWithoutSpan(unsafe.Pointer(mutex)) {
			return true
		}
	}
	return r.service
}

// isNeeded reports whether other groups may depend on a goroutine.
func (r *seededG) isNeeded() bool { return r.locks > 0 || r.holdsSlot() || r.service }

// SeededLocked is called with the result of TryLock, and returns it.
//
//go:noinline
func SeededLocked(ok bool) bool {
	if gp := getg(); ok && gp.inRun() {
		gp.seeded.addLock(0)
	}
	SeededPoll()
	return ok
}

// SeededUnlock is called after a mutex is unlocked.
//
//go:noinline
func SeededUnlock() {
	if gp := getg(); gp.inRun() && gp.seeded.locks > 0 {
		gp.seeded.locks--
		seededCheck(gp)
	}
}

// seededMakeChan notes whether all groups share a channel. With a buffer and no data, it can be a semaphore.
func seededMakeChan(c *hchan) {
	c.shared = SeededShares()
	c.semaphore = c.shared && c.dataqsiz > 0 && c.elemsize <= 1
}

// seededSkips reports whether a shared channel must ignore a waiting goroutine, because its group has
// ended. Otherwise the worker of a peer's last life would take a job from that of the next.
func seededSkips(s *sudog) bool {
	r := &s.g.seeded
	return r.member && r.group.ended && s.c.get().shared && !r.isNeeded() && !r.lazy
}

func (r *seededG) countSlot(c *hchan, change int32) {
	if r.slots == 0 {
		r.semaphore = c
	}
	r.slots += change
}

// holdsSlot is false if another goroutine has undone the sends or receives: they were only notifications.
func (r *seededG) holdsSlot() bool {
	c := r.semaphore
	return r.slots > 0 && c.qcount > 0 || r.slots < 0 && c.qcount < c.dataqsiz
}

// seededSlot is called with 1 before a send, and with -1 before a receive.
func seededSlot(c *hchan, change int32) {
	if gp := getg(); c != nil && c.semaphore && gp.inRun() {
		gp.seeded.countSlot(c, change)
	}
}

// seededSlotDone is called after that send or receive.
func seededSlotDone(c *hchan) {
	if gp := getg(); c.semaphore && gp.inRun() {
		seededCheck(gp)
	}
}

// seededTried is seededSlot after an operation that cannot block. It returns ok.
func seededTried(c *hchan, change int32, ok bool) bool {
	if !ok {
		SeededPoll()
	} else if c.semaphore {
		seededSlot(c, change)
		seededSlotDone(c)
	}
	return ok
}

// seededSelected is called at the end of a select. Only then is it known whether it has taken a slot.
func seededSelected(cases []scase, chosen, sends int) {
	gp := getg()
	gp.seeded.selects = false
	switch {
	case !gp.inRun():
		return
	case chosen < 0:
		SeededPoll()
	case chosen < sends:
		seededTried(cases[chosen].c, 1, true)
	default:
		seededTried(cases[chosen].c, -1, true)
	}
	seededCheck(gp)
}

// seededAdoptTimer is called when a timer is reset. If it is another peer's, it comes from a shared pool.
func seededAdoptTimer(t *timer) {
	if gp := getg(); gp.takesTime() && t.group != nil && t.group != &seededShared && !t.group.Exact {
		t.group = gp.owner()
	}
}

// seededAdopt is called when a waiting goroutine gets a value. If its group has ended, it is the idle
// worker of a shared pool, and now works for the sending peer.
func seededAdopt(c *hchan, receiver *g) {
	if r, gp := &receiver.seeded, getg(); r.member && r.group.ended && (c.elemsize > 1 || r.lazy && c.shared) {
		if gp.inRun() && gp == gp.m.curg && gp.seeded.group.system != nil {
			r.group = gp.seeded.group
		}
	}
}
