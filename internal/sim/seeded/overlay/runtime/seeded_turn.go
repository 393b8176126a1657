//go:build peerlab_seeded

// This file is added to Go's package runtime. It is the scheduler of a deterministic run. edits.go
// in package seeded shows where the standard library calls it.
//
// # The turn
//
// One goroutine at a time has "the turn", which is the right to run. Go's scheduler sees only that
// goroutine. The other runnable ones wait in seededQueue, in an order that the seed decides. If
// none may run, seededClockLoop gets the turn. It advances virtual time, and fires timers.
//
// # The states of a goroutine
//
//	running    It has the turn, and needsTurn is false. It keeps the turn while Go preempts it,
//	           while it waits for the garbage collector, and during a system call.
//	runnable   It is in seededQueue. needsTurn is true in this state and the next two.
//	blocked    It is parked on a channel, a lock, a timer or I/O.
//	held back  It could run, but its group is frozen or has ended. It is in SeededGroup.heldBack.
//
// These are the transitions:
//
//	new       -> runnable   a go statement: seededInitGoroutine, then seededOnReady
//	runnable  -> running    seededPickNext takes it from the queue
//	runnable  -> held back  seededPickNext takes it from the queue, but mayRun is false
//	held back -> runnable   SetFrozen(false)
//	running   -> runnable   seededYield: in Gosched, or at random before a lock
//	running   -> blocked    seededOnPark; a goroutine that polls for long sleeps, too
//	blocked   -> runnable   seededOnReady: the running goroutine or a virtual timer wakes it
//	blocked   -> runnable   seededAfterPark: something outside of the run wakes it
//	running   -> exited     goexit0 passes the turn on
//
// A system call that blocks for long loses the turn, and queues again when it returns. See
// seeded_real.go. This, and a wake-up from outside, mark the run as disturbed: its seed may not
// reproduce it.
//
// # Invariants
//
//  1. Only the goroutine with the turn runs the program's code. Otherwise Go's preemption, which
//     follows real time, would decide which of two goroutines gets a lock first.
//  2. The turn passes only where the program itself blocks, yields, polls, uses a channel, takes a
//     lock, or exits a goroutine. If it also passed during a wait for the garbage collector, the
//     same seed would give another run with another GOGC.
//  3. Virtual time jumps only when no goroutine may run. Otherwise a timeout could expire while the
//     goroutine that would answer in time is still in the queue.
//  4. Each random choice comes from a stream of the goroutine or its group; see seeded_random.go.
//     With one stream for all, one more message at alice would change bob's election timeouts, and
//     shrinking could not remove a fault without losing the failure.
//  5. A goroutine of an ended group runs on until it has released its locks; see mayRun. Otherwise
//     a peer that is killed inside log.Print would block the logging of all peers.
//
// # Roles
//
// Each goroutine belongs to a SeededGroup. A group stands for a peer, for the coordinator, or for
// what all of them share: init, main, and the goroutines that these start. See SeededRole.

package runtime

import (
	"internal/abi"
	"internal/stringslite"
)

// seededG is the state that this overlay adds to each goroutine, as the field g.seeded.
type seededG struct {
	simulated bool // it runs in virtual time, and takes turns
	outside   bool // it is in SeededOutside
	// needsTurn is set while the goroutine may not run until the scheduler picks it.
	needsTurn      bool
	inSynctestWait bool // it runs after all other runnable goroutines
	inPrint        bool // it is in the built-in print or println

	isCoordinator bool // it acts for a group with IsCoordinator
	// origin is its index in SeededGroup.byOrigin. Goroutines whose go statements are in the same
	// file share random streams.
	origin uint8
	group  *SeededGroup
	SeededWakeState
	polls     seededPolls
	startedAt int64 // the virtual time of its go statement

	// These decide whether it may run after its group is frozen or has ended. See mayRun and
	// seeded_shared.go.
	lockCount     int32      // how many mutexes it holds or waits for
	mutexes       [4]uintptr // the addresses of the first of them; 0 after TryLock
	isService     bool       // it outlives its group; see startsServices
	startedInOnce bool       // a sync.Once has started it
	heldSlots     int32      // its sends to shared semaphore channels, minus its receives
	semaphore     *hchan     // the first of these channels
	inSelect      bool       // it has parked in a select, which has not returned yet
	waitsForMutex bool       // it has parked on a mutex
	interrupted   bool       // the simulation has paused it, and not the program itself
	inSharedOnce  bool       // it is in a sync.Once that all groups share

	// These are for real I/O. See seeded_real.go.
	syscallID uint64 // the number of its current system call, or 0
	idleAt    int64  // the real time at which its wait for I/O counts as idle, or 0
}

// seededRun is the only run of this process.
var seededRun struct {
	lock     mutex    // guards seededQueue
	begun    bool     // SeededRun has been called
	start    int64    // the virtual time of that call
	holder   guintptr // the latest goroutine to get the turn, other than the clock loop
	queueLen int      // the number of entries in seededQueue

	// These counters keep the goroutines and timers of the coordinator in FIFO order.
	coordinatorTurns  uint64
	coordinatorTimers uint32

	// These are the results of SeededRun.
	turns, sum uint64
	disturbed  bool
}

// Before one in seededYieldOneIn locks, a goroutine yields. That exposes atomicity violations.
const seededYieldOneIn = 16

// SeededOutside calls f as if it were a system call: it keeps the turn, and draws no numbers from the seed.
// f must not start, wake or wait for goroutines of the run.
func SeededOutside(f func()) {
	r := &getg().seeded
	defer func(was bool) { r.outside = was }(r.outside)
	r.outside = true
	f()
}

// SeededInRun reports whether the caller is a part of the run.
//
//go:noinline
func SeededInRun() bool { return getg().inRun() }

// The roles of groups.
const (
	SeededRolePeer = iota
	SeededRoleCoordinator
	SeededRoleShared // init, main, and the goroutines that they have started
	SeededRoleCount
)

// SeededRole returns the role of the caller's group.
//
//go:noinline
func SeededRole() int {
	switch group := getg().seeded.group; {
	case group.IsCoordinator:
		return SeededRoleCoordinator
	case group == &seededSharedGroup:
		return SeededRoleShared
	}
	return SeededRolePeer
}

// inRun reports whether gp is a part of the run now. It is not while it assists the garbage
// collector, which takes it out of its bubble.
//
//go:nosplit
func (gp *g) inRun() bool { return gp.seeded.simulated && gp.bubble != nil && !gp.seeded.outside }

// SeededBeforeLock is called before a mutex is locked. It may let other goroutines run first, and
// then counts the lock as held.
//
//go:noinline
func SeededBeforeLock(mutex uintptr) {
	gp := getg()
	if !gp.inRun() {
		return
	}
	r := &gp.seeded
	if !r.isCoordinator && gp == gp.m.curg && gp.m.locks == 0 {
		seededYieldIfStopped(gp)
		seededPoll(seededCheckCost)
		if seededRun.begun && !r.noYield && gp.draw(seededOrderStream)%seededYieldOneIn == 0 {
			seededInterrupt(gp)
		}
	}
	r.addLock(mutex)
}

// seededInterrupt yields the turn, although the program has not asked for that.
func seededInterrupt(gp *g) {
	if seededRun.queueLen == 0 {
		seededPriority(gp) // draw anyway, so that later numbers do not depend on the other goroutines
		return
	}
	gp.seeded.interrupted = true
	mcall(seededYield)
	gp.seeded.interrupted = false
}

// seededSynctestWait replaces synctest.Wait: it returns when all other goroutines are blocked. Any
// number of goroutines may call it.
func seededSynctestWait() {
	r := &getg().seeded
	r.inSynctestWait = true
	mcall(seededYield)
	r.inSynctestWait = false
}

// seededPriority returns a goroutine's key in seededQueue. The lowest key runs first: the
// coordinator's goroutines in FIFO order, then the others in random order, and last those in
// synctest.Wait.
func seededPriority(gp *g) uint64 {
	switch {
	case gp.seeded.inSynctestWait:
		return 1<<64 - 1
	case gp.seeded.isCoordinator:
		seededRun.coordinatorTurns++
		return seededRun.coordinatorTurns
	}
	return gp.draw(seededOrderStream) | 1<<63
}

// seededInitGoroutine sets up the state of a new goroutine. One that starts parked is a coroutine,
// which shares the turn of its caller.
func seededInitGoroutine(child, parent *g, parked bool) {
	child.seeded = seededG{}
	if child.bubble != nil && parent.seeded.simulated {
		child.seeded.simulated, child.seeded.needsTurn = true, !parked
		child.seeded.group, child.seeded.isCoordinator = parent.owner(), parent.owner().IsCoordinator
		child.seeded.isService, child.seeded.startedInOnce = parent.seeded.startsServices(), parent.seeded.noYield
		child.seeded.startedAt = child.bubble.now
		// Until the run begins, all goroutines have origin 0, and share its random streams. So a
		// test binary can replay a seed of the main program.
		if seededRun.begun {
			child.seeded.origin = seededOrigin(child.gopc)
		}
		if parked {
			seededReseed(child)
		}
	}
}

// seededOnPark is called when a goroutine parks, and reports whether it gives up the turn. It keeps
// the turn if it waits for the runtime, such as the garbage collector (invariant 2).
func seededOnPark(gp *g) bool {
	if !gp.inRun() {
		return false
	}
	w := gp.waitreason
	gp.seeded.waitsForMutex = w.isMutexWait()
	gp.seeded.needsTurn = w.isIdleInSynctest() || w.isMutexWait() || w == waitReasonSyncWaitGroupWait ||
		w == waitReasonChanReceive || w == waitReasonChanSend || w == waitReasonSelect || w == waitReasonIOWait ||
		seededParksItself(gp)
	return gp.seeded.needsTurn
}

// seededParksItself reports whether a library has called gopark through go:linkname, as gVisor's
// netstack does. The wait reason is then a number from an older Go, and means nothing.
func seededParksItself(gp *g) bool {
	commit := gp.m.waitunlockf
	return commit != nil && !stringslite.HasPrefix(funcname(findfunc(abi.FuncPCABIInternal(commit))), "runtime.")
}

// seededOnReady is called before Go puts a goroutine that needs the turn into a run queue. If the
// run itself has woken gp, it goes into seededQueue instead, and the result is true. Otherwise Go
// runs it, and seededAfterPark stops it.
func seededOnReady(gp *g) bool {
	g0 := getg()
	byTimer, byGoroutine := g0.seeded.simulated, g0.m.curg != nil && g0.m.curg.seeded.simulated
	if !byTimer && !byGoroutine {
		return false
	}
	seededReseed(gp)
	seededQueueAndPass(gp, false)
	return true
}

// seededAfterPark is called when a goroutine returns from parking. If it still needs the turn,
// something outside of the run has woken it, and it must queue (invariant 1).
func seededAfterPark(gp *g) {
	if gp.seeded.needsTurn {
		seededRun.disturbed = true
		mcall(seededYield)
	}
	gp.seeded.waitsForMutex = false
}

// seededYield queues the calling goroutine, and passes the turn on if it had it. It runs on the
// system stack, through mcall.
func seededYield(gp *g) {
	hadTurn := !gp.seeded.needsTurn
	gp.seeded.needsTurn = true
	trace := traceAcquire()
	if trace.ok() {
		trace.GoSched()
	}
	casgstatus(gp, _Grunning, _Grunnable)
	if trace.ok() {
		traceRelease(trace)
	}
	dropg()
	seededQueueAndPass(gp, hadTurn)
	schedule()
}

// seededQueueAndPass adds ready to seededQueue, unless it is nil or the clock loop. With passTurn,
// it also picks the next goroutine, and hands it to Go's scheduler.
func seededQueueAndPass(ready *g, passTurn bool) {
	r, clock := &seededRun, seededBubble.root
	var next seededEntry
	lock(&r.lock)
	if ready != nil && ready != clock {
		seededPush(seededEntry{seededPriority(ready), ready.guintptr()})
	}
	if passTurn {
		next = seededPickNext()
	}
	unlock(&r.lock)
	gp := next.g.ptr()
	if gp == nil {
		return
	}
	if gp != clock {
		r.turns, r.sum = r.turns+1, seededMix(r.sum^next.priority)+uint64(gp.bubble.now)+uint64(gp.seeded.origin)
		r.holder = next.g
		seededSetDebugVars(gp)
	}
	gp.seeded.needsTurn = false
	runqput(getg().m.p.ptr(), gp, false)
}

// seededPickNext removes the first goroutine that may run from the queue, and returns it. It
// returns the clock loop if there is none, or if timers are due before synctest.Wait may return.
func seededPickNext() seededEntry {
	for seededRun.queueLen > 0 && !(seededQueue[0].g.ptr().seeded.inSynctestWait && seededTimerDue()) {
		next := seededPop()
		gp := next.g.ptr()
		if gp.mayRun() {
			return next
		}
		gp.seeded.group.heldBack.pushBack(gp)
	}
	return seededEntry{g: seededBubble.root.guintptr()}
}
