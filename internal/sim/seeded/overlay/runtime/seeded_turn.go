//go:build peerlab_seeded

// This file is added to Go's package runtime. It lets the goroutines of the program take turns.
//
// Go's scheduler sees only the goroutine that has the turn. The others that could run are in a queue of our own.
// The turn passes only where the program itself blocks, yields, polls, uses a channel, takes a lock, or ends
// a goroutine. So Go's preemption, garbage collection and system calls can delay a run, but cannot change it.

package runtime

import (
	"internal/abi"
	"internal/stringslite"
)

// seededG is a part of each goroutine.
type seededG struct {
	member  bool // of the run
	outside bool // in SeededOutside
	waits   bool // for the turn, or for something else and then the turn
	settles bool // in synctest.Wait
	prints  bool // in the built-in print or println

	coordinates bool // it acts for a group with Coordinates
	// origin selects its streams in the group. Goroutines share them if the same file has started them.
	origin uint8
	group  *SeededGroup
	SeededState
	polls   seededPolls
	started int64 // the bubble's time at its birth

	// See mayRun and seeded_shared.go.
	locks       int32      // the mutexes that it holds or waits for
	mutexes     [4]uintptr // the first of them
	service     bool       // see startsServices
	lazy        bool       // a Once has started it
	slots       int32      // its sends to shared semaphores, less its receives
	semaphore   *hchan     // the first of them
	selects     bool       // in a select
	contends    bool       // it waits for a mutex
	interrupted bool       // it has given up the turn without asking for that
	shares      bool       // in a Once of all groups

	// See seeded_real.go.
	call   uint64
	idleAt int64
}

// seededRun is the only run of this process.
var seededRun struct {
	lock   mutex
	begun  bool     // SeededRun has been called
	start  int64    // the time of that
	holder guintptr // has had the latest turn
	ready  int      // the length of seededQueue

	queued uint64 // counts the turns of the coordinator, to keep their order
	timers uint32 // the same for its timers

	turns, sum uint64 // see SeededRun
	disturbed  bool   // see SeededRun
}

// seededYieldOneIn is how rarely a goroutine yields before a lock. That exposes atomicity violations.
const seededYieldOneIn = 16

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

// SeededRole returns 0 for a peer, 1 for the coordinator, and 2 for init, main and what they have started.
//
//go:noinline
func SeededRole() int {
	switch group := getg().seeded.group; {
	case group.Coordinates:
		return 1
	case group == &seededShared:
		return 2
	}
	return 0
}

// inRun is false, too, while a goroutine helps the garbage collector, which takes it out of its bubble.
//
//go:nosplit
func (gp *g) inRun() bool { return gp.seeded.member && gp.bubble != nil && !gp.seeded.outside }

// SeededLock is called before a mutex is locked.
//
//go:noinline
func SeededLock(mutex uintptr) {
	gp := getg()
	if !gp.inRun() {
		return
	}
	r := &gp.seeded
	if !r.coordinates && gp == gp.m.curg && gp.m.locks == 0 {
		seededCheck(gp)
		seededPoll(seededCheckCost)
		if seededRun.begun && !r.hidden && gp.draw(seededOrder)%seededYieldOneIn == 0 {
			seededInterrupt(gp)
		}
	}
	r.addLock(mutex)
}

func seededInterrupt(gp *g) {
	if seededRun.ready == 0 {
		seededPriority(gp) // its later numbers must not depend on whether others could run
		return
	}
	gp.seeded.interrupted = true
	mcall(seededYield)
	gp.seeded.interrupted = false
}

// seededSettle is synctest.Wait. Any number of goroutines may call it.
func seededSettle() {
	r := &getg().seeded
	r.settles = true
	mcall(seededYield)
	r.settles = false
}

// seededPriority returns the place of a goroutine in the queue. The least runs first.
func seededPriority(gp *g) uint64 {
	switch {
	case gp.seeded.settles:
		return 1<<64 - 1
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
		child.seeded.group, child.seeded.coordinates = parent.owner(), parent.owner().Coordinates
		child.seeded.service, child.seeded.lazy = parent.seeded.startsServices(), parent.seeded.hidden
		child.seeded.started = child.bubble.now
		if seededRun.begun { // before, a test must draw the same numbers as main, so that it can replay a run
			child.seeded.origin = seededOrigin(child.gopc)
		}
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
	gp.seeded.contends = w.isMutexWait()
	gp.seeded.waits = w.isIdleInSynctest() || w.isMutexWait() || w == waitReasonSyncWaitGroupWait ||
		w == waitReasonChanReceive || w == waitReasonChanSend || w == waitReasonSelect || w == waitReasonIOWait ||
		seededParksItself(gp)
	return gp.seeded.waits
}

// seededParksItself reports whether a library has called gopark through go:linkname, as gVisor's netstack does.
// Its wait reason is a number from an older Go, and means nothing.
func seededParksItself(gp *g) bool {
	commit := gp.m.waitunlockf
	return commit != nil && !stringslite.HasPrefix(funcname(findfunc(abi.FuncPCABIInternal(commit))), "runtime.")
}

// seededReady queues a runnable goroutine, if the run itself has woken it. Others end up in seededWoken.
func seededReady(gp *g) bool {
	g0 := getg()
	byTimer, byMember := g0.seeded.member, g0.m.curg != nil && g0.m.curg.seeded.member
	if !byTimer && !byMember {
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
	gp.seeded.contends = false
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

// seededPass queues a goroutine unless it is nil. With end, it also begins the next turn.
func seededPass(ready *g, end bool) {
	r, clock := &seededRun, seededBubble.root
	var next seededEntry
	lock(&r.lock)
	if ready != nil && ready != clock {
		seededPush(seededEntry{seededPriority(ready), ready.guintptr()})
	}
	if end {
		next = seededChoose()
	}
	unlock(&r.lock)
	gp := next.g.ptr()
	if gp == nil {
		return
	}
	if gp != clock {
		r.turns, r.sum = r.turns+1, seededMix(r.sum^next.priority)+uint64(gp.bubble.now)+uint64(gp.seeded.origin)
		r.holder = next.g
		seededShow(gp)
	}
	gp.seeded.waits = false
	runqput(getg().m.p.ptr(), gp, false)
}

// seededChoose takes the next goroutine from the queue. If none may run, it returns seededClockLoop.
func seededChoose() seededEntry {
	for seededRun.ready > 0 && !(seededQueue[0].g.ptr().seeded.settles && seededTimerDue()) {
		next := seededPop()
		gp := next.g.ptr()
		if gp.mayRun() {
			return next
		}
		gp.seeded.group.stopped.pushBack(gp)
	}
	return seededEntry{g: seededBubble.root.guintptr()}
}
