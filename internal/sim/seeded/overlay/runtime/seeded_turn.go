//go:build peerlab_seeded

// This file is added to Go's package runtime. It lets the goroutines of one synctest bubble take turns.
//
// Go's scheduler sees only the goroutine that has the turn. The others that could run are in a queue of our own.
// The turn passes only where the program itself blocks, yields, takes a lock, or ends a goroutine. So
// preemption, garbage collection and system calls can delay a run, but cannot change it.

package runtime

// seededG is a part of each goroutine.
type seededG struct {
	member  bool // of the run
	outside bool // in SeededOutside
	waits   bool // for the turn, or for something else and then the turn
	tests   bool // it runs a test
	prints  bool // in the built-in print or println

	coordinates bool // it acts for a group with Coordinates
	// origin selects its streams in the group. Goroutines share them if the same file has started them.
	origin uint8
	group  *SeededGroup
	SeededState
}

// seededRun is the only run of this process.
var seededRun struct {
	lock  mutex
	begun bool
	taken bool // a goroutine has the turn
	ready int  // the length of seededQueue

	queued uint64 // counts the turns of the coordinator, to keep their order
	timers uint32 // the same for its timers

	turns, sum uint64 // see SeededEnd
	disturbed  bool   // see SeededEnd
}

// seededYieldOneIn is how rarely a goroutine yields before a lock. That exposes atomicity violations.
const seededYieldOneIn = 16

// SeededBegin makes the caller's next bubble deterministic. That bubble must run inside SeededIn.
func SeededBegin() {
	seededBuiltin.begin, seededBuiltin.end = seededBeginPrint, seededEndPrint
	seededRun.begun, seededRun.taken, getg().seeded.member = true, true, true
}

// SeededEnd follows the bubble. It returns the number of turns, a checksum of their order, and whether
// the run has opened a socket, or something outside of it has woken one of its goroutines.
func SeededEnd() (turns, sum uint64, disturbed bool) {
	getg().seeded.member = false
	return seededRun.turns, seededRun.sum, seededRun.disturbed
}

// SeededSocket is called before a socket is opened.
//
//go:noinline
func SeededSocket() {
	if getg().inRun() {
		seededRun.disturbed = true
	}
}

// SeededOutside calls f as if it were a system call: it keeps the turn, and draws no numbers from the seed.
// f must not start, wake or wait for goroutines of the run.
func SeededOutside(f func()) {
	r := &getg().seeded
	defer func(was bool) { r.outside = was }(r.outside)
	r.outside = true
	f()
}

// SeededInside reports whether the caller is a part of the run.
//
//go:noinline
func SeededInside() bool { return getg().inRun() }

// SeededCoordinates reports whether the caller is in a group with Coordinates.
//
//go:noinline
func SeededCoordinates() bool { return getg().seeded.group.Coordinates }

// inRun is false, too, while a goroutine helps the garbage collector, which takes it out of its bubble.
//
//go:nosplit
func (gp *g) inRun() bool { return gp.seeded.member && gp.bubble != nil && !gp.seeded.outside }

// SeededLock is called before a mutex is locked.
//
//go:noinline
func SeededLock() {
	gp := getg()
	mayYield := gp.inRun() && !gp.seeded.coordinates && !gp.seeded.hidden && gp == gp.m.curg && gp.m.locks == 0
	if !mayYield || gp.draw(seededOrder)%seededYieldOneIn != 0 {
		return
	}
	if seededRun.ready > 0 {
		mcall(seededYield)
	} else {
		seededPriority(gp) // its later numbers must not depend on whether others could run
	}
}

// seededPriority returns the place of a goroutine in the queue. The least runs first.
func seededPriority(gp *g) uint64 {
	switch {
	case gp == gp.bubble.root:
		return 0
	case gp.seeded.coordinates:
		seededRun.queued++
		return seededRun.queued
	}
	return gp.draw(seededOrder) | 1<<63
}

// seededBirth prepares a new goroutine. A parked one is a coroutine, which shares the turn of its caller.
func seededBirth(child, parent *g, parked bool) {
	child.seeded = seededG{}
	if child.bubble != nil && parent.seeded.member {
		child.seeded.member, child.seeded.waits = true, !parked
		child.seeded.group, child.seeded.coordinates = parent.seeded.group, parent.seeded.group.Coordinates
		child.seeded.origin = seededOrigin(child.gopc)
		if parked {
			seededRenew(child)
		}
	}
}

// seededPark reports whether a goroutine that parks gives up the turn. It keeps it if it waits for the runtime.
func seededPark(gp *g) bool {
	if !gp.inRun() {
		return false
	}
	w := gp.waitreason
	gp.seeded.waits = w.isIdleInSynctest() || w.isMutexWait() || w == waitReasonSyncWaitGroupWait ||
		w == waitReasonChanReceive || w == waitReasonChanSend || w == waitReasonSelect || w == waitReasonIOWait
	return gp.seeded.waits
}

// seededIdle lets virtual time move while a goroutine waits for a mutex. Its owner may be asleep.
func seededIdle(gp *g) bool {
	return gp.waitreason.isIdleInSynctest() || gp.seeded.waits && gp.waitreason.isMutexWait()
}

// seededReady queues a runnable goroutine, if the run itself has woken it. Others end up in seededWoken.
func seededReady(gp *g) bool {
	g0 := getg()
	byTimer, byMember := g0.seeded.member, g0.m.curg != nil && g0.m.curg.seeded.member
	if !byTimer && !byMember && gp.waitreason != waitReasonSynctestRun && gp.waitreason != waitReasonSynctestWait {
		return false
	}
	seededRenew(gp)
	seededPass(gp, false)
	return true
}

// seededWoken is called when a goroutine returns from parking. Without the turn, it must wait for it.
func seededWoken(gp *g) {
	if gp.seeded.waits {
		seededRun.disturbed = true
		mcall(seededYield)
	}
}

// seededYield queues the running goroutine.
func seededYield(gp *g) {
	had := !gp.seeded.waits
	gp.seeded.waits = true
	trace := traceAcquire()
	if trace.ok() {
		trace.GoSched()
	}
	casgstatus(gp, _Grunning, _Grunnable)
	if trace.ok() {
		traceRelease(trace)
	}
	dropg()
	seededPass(gp, had)
	schedule()
}

// seededPass queues a goroutine unless it is nil, and ends the current turn if asked to. If nobody has the
// turn then, it begins the next one.
func seededPass(ready *g, end bool) {
	r := &seededRun
	var next seededEntry
	lock(&r.lock)
	if ready != nil {
		seededPush(seededEntry{seededPriority(ready), ready.guintptr()})
	}
	if end || !r.taken {
		if r.taken = r.ready > 0; r.taken {
			next = seededPop()
		}
	}
	unlock(&r.lock)
	gp := next.g.ptr()
	if gp == nil {
		return
	}
	if gp != gp.bubble.root { // it only moves the clock
		r.turns, r.sum = r.turns+1, seededMix(r.sum^next.priority)+uint64(gp.bubble.now)+uint64(gp.seeded.origin)
		seededShow(gp)
	}
	gp.seeded.waits = false
	runqput(getg().m.p.ptr(), gp, false)
}
