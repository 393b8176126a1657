//go:build peerlab_seeded

// This file is added to Go's package runtime. All groups share the package variables of the
// program, which real processes do not. So when a peer is killed, the others must not lose anything
// that they share with it:
//
//   - A mutex. The goroutine that holds it runs until it has unlocked it.
//   - A slot of a semaphore, that is, of a shared buffered channel without data. The goroutine runs
//     until it has given the slot back.
//   - A background worker that a library starts on first use. It belongs to seededSharedGroup if a
//     shared sync.Once has started it. Otherwise see startsServices and seededAdoptWorker.

package runtime

import "unsafe"

// owner returns the group for the goroutines, timers and channels that gp makes.
func (gp *g) owner() *SeededGroup {
	if gp.seeded.inSharedOnce {
		return &seededSharedGroup
	}
	return gp.seeded.group
}

// SeededOwner returns the group for what the caller makes, or nil outside of the run.
//
//go:noinline
func SeededOwner() *SeededGroup { return getg().owner() }

// SeededInSharedGroup reports whether all groups share what the caller makes.
//
//go:noinline
func SeededInSharedGroup() bool { return getg().owner() == &seededSharedGroup }

// SeededBeginOnce hides the work of a sync.Once from the run, until End is called. The caller does
// not yield at locks meanwhile, and End restores its random streams. So it does not matter which
// goroutine is the first to fill a cache. If the Once is shared or in a package variable, what it
// starts belongs to seededSharedGroup.
//
//go:noinline
func SeededBeginOnce(once unsafe.Pointer, shared bool) (saved SeededOnceState) {
	r := &getg().seeded
	saved = SeededOnceState{r.SeededWakeState, r.polls, r.inSharedOnce}
	r.noYield, r.inSharedOnce = true, r.inSharedOnce || shared || isGoPointerWithoutSpan(once)
	return saved
}

// SeededOnceState is the state that SeededBeginOnce has saved.
type SeededOnceState struct {
	state        SeededWakeState
	polls        seededPolls
	inSharedOnce bool
}

// End restores the saved state, after the function of the Once has returned.
//
//go:noinline
func (s SeededOnceState) End() {
	r := &getg().seeded
	r.SeededWakeState, r.polls, r.inSharedOnce = s.state, s.polls, s.inSharedOnce
}

func (r *seededG) addLock(mutex uintptr) {
	if int(r.lockCount) < len(r.mutexes) {
		r.mutexes[r.lockCount] = mutex
	}
	r.lockCount++
}

// startsServices reports whether the goroutines that r starts now are services, which outlive their
// group. They are if r is one itself, or holds a mutex in a package variable, as a library does
// when it starts its only worker on first use. Nobody would start that worker again. A service
// stays in its group, whose output, packets and file changes are discarded after its end.
func (r *seededG) startsServices() bool {
	for _, mutex := range r.mutexes[:min(int(r.lockCount), len(r.mutexes))] {
		if mutex != 0 && isGoPointerWithoutSpan(unsafe.Pointer(mutex)) {
			return true
		}
	}
	return r.isService
}

// isNeeded reports whether other groups may depend on a goroutine.
func (r *seededG) isNeeded() bool { return r.lockCount > 0 || r.holdsSlot() || r.isService }

// SeededAfterTryLock is called with the result of TryLock, and returns it.
//
//go:noinline
func SeededAfterTryLock(ok bool) bool {
	if gp := getg(); ok && gp.inRun() {
		gp.seeded.addLock(0)
	}
	SeededPoll()
	return ok
}

// SeededAfterUnlock is called after a mutex is unlocked.
//
//go:noinline
func SeededAfterUnlock() {
	if gp := getg(); gp.inRun() && gp.seeded.lockCount > 0 {
		gp.seeded.lockCount--
		seededYieldIfStopped(gp)
	}
}

// seededMakeChan notes whether all groups share a channel. With a buffer and no data, it can be a semaphore.
func seededMakeChan(c *hchan) {
	c.shared = SeededInSharedGroup()
	c.semaphore = c.shared && c.dataqsiz > 0 && c.elemsize <= 1
}

// seededSkipsWaiter reports whether a shared channel must ignore a waiting goroutine, because its
// group has ended. Otherwise, after a restart, a worker of the killed peer would take a job that is
// meant for the new one.
func seededSkipsWaiter(s *sudog) bool {
	r := &s.g.seeded
	return r.simulated && r.group.ended && s.c.get().shared && !r.isNeeded() && !r.startedInOnce
}

// countSlot records a send (1) or a receive (-1) on a semaphore channel.
func (r *seededG) countSlot(c *hchan, change int32) {
	if r.heldSlots == 0 {
		r.semaphore = c
	}
	r.heldSlots += change
}

// holdsSlot reports whether the goroutine holds a slot of a semaphore. Programs acquire one by
// sending, or by receiving a token. If another goroutine has undone those sends or receives, they
// were only notifications, and the result is false.
func (r *seededG) holdsSlot() bool {
	c := r.semaphore
	return r.heldSlots > 0 && c.qcount > 0 || r.heldSlots < 0 && c.qcount < c.dataqsiz
}

// seededBeforeChanOp counts the slots of a semaphore. change is 1 before a send, and -1 before a
// receive.
func seededBeforeChanOp(c *hchan, change int32) {
	if gp := getg(); c != nil && c.semaphore && gp.inRun() {
		gp.seeded.countSlot(c, change)
	}
}

// seededAfterChanOp is called after that send or receive. A goroutine of an ended group stops here
// once it has given back its slot.
func seededAfterChanOp(c *hchan) {
	if gp := getg(); c.semaphore && gp.inRun() {
		seededYieldIfStopped(gp)
	}
}

// seededAfterTryChanOp is called with the result of a non-blocking send or receive, and returns it.
// A failed attempt counts as a poll.
func seededAfterTryChanOp(c *hchan, change int32, ok bool) bool {
	if !ok {
		SeededPoll()
	} else if c.semaphore {
		seededBeforeChanOp(c, change)
		seededAfterChanOp(c)
	}
	return ok
}

// seededAfterSelect is called at the end of a select. Only then is it known whether it has taken a slot.
func seededAfterSelect(cases []scase, chosen, sends int) {
	gp := getg()
	gp.seeded.inSelect = false
	switch {
	case !gp.inRun():
		return
	case chosen < 0:
		SeededPoll()
	case chosen < sends:
		seededAfterTryChanOp(cases[chosen].c, 1, true)
	default:
		seededAfterTryChanOp(cases[chosen].c, -1, true)
	}
	seededYieldIfStopped(gp)
}

// seededAdoptTimer moves a timer that is reset into the caller's group. A timer of another peer can
// only have come from a shared pool.
func seededAdoptTimer(t *timer) {
	if gp := getg(); gp.takesTime() && t.group != nil && t.group != &seededSharedGroup && !t.group.ExactClock {
		t.group = gp.owner()
	}
}

// seededAdoptWorker is called when a waiting goroutine receives a value. If its group has ended, it
// must be an idle worker of a shared pool, so it moves into the group of the sending peer.
func seededAdoptWorker(c *hchan, receiver *g) {
	if r, gp := &receiver.seeded, getg(); r.simulated && r.group.ended && (c.elemsize > 1 || r.startedInOnce && c.shared) {
		if gp.inRun() && gp == gp.m.curg && gp.seeded.group.system != nil {
			r.group = gp.seeded.group
		}
	}
}
