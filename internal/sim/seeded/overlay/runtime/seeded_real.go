//go:build peerlab_seeded

// This file is added to Go's package runtime. It lets goroutines wait for real sockets, pipes and
// subprocesses. While an answer can be expected, virtual time moves no faster than real time.
// Otherwise each timeout would expire before its answer arrives.
//
// In a deterministic run, only one goroutine runs at a time. That goroutine has "the turn", and
// keeps it during a system call. If the call blocks for long, a watchdog gives the turn to another
// goroutine. The run is then "disturbed": its seed may not reproduce it.
//
// Each goroutine belongs to a group, which stands for a process. seededSharedGroup is the group of
// init and main, which start before the simulation does (seededRun.begun).

package runtime

import (
	"internal/runtime/atomic"
	"internal/stringslite"
)

// These are the real nanoseconds after which a listener and a connection count as idle.
const seededListenerIdle, seededConnectionIdle = 100e6, 10e9

// seededRealIO tracks real I/O. Only the goroutine with the turn uses it, and the watchdog
// seededWatchSyscalls.
var seededRealIO struct {
	waits     []seededIOWait
	slept     int64 // real time that virtual time has not followed yet
	busyUntil int64 // the real time until which the latest write can get an answer

	// calls counts the system calls so far. Each call gets the new count as its ID. polled is the
	// count at the latest netpoll.
	calls, polled uint64
	// call is the ID of the system call that the goroutine with the turn is making now, or 0.
	// Whoever swaps it to 0 owns the turn: either that goroutine, when its call returns, or the
	// watchdog, when the call has blocked for too long.
	call atomic.Uint64
	// caller is the goroutine that makes that system call.
	caller guintptr
}

// seededIOWait is a goroutine's wait for real I/O. The goroutine has a copy of idleAt in
// gp.seeded.idleAt. That copy changes when the wait is over, which marks this entry as stale.
type seededIOWait struct {
	gp      *g
	idleAt  int64 // the real time from which no answer is expected
	listens bool  // it waits for a connection or a packet from anybody
	// inRun is set if the wait began after the start of the simulation. The method g.inRun asks
	// something else: whether a goroutine runs in virtual time, as init and main do, too.
	inRun bool
}

func seededAddWait(gp *g, idleAt int64, listens bool) {
	gp.seeded.idleAt = idleAt
	seededRealIO.waits = append(seededRealIO.waits, seededIOWait{gp, idleAt, listens, seededRun.begun})
}

// seededBeforeRealWrite is called before a write to a socket or a pipe, whose idle reader may now get an answer.
func seededBeforeRealWrite() {
	if getg().inRun() && seededRun.begun {
		seededRealIO.busyUntil = nanotime() + seededConnectionIdle
	}
}

// seededAwaitIO is called before a goroutine waits in the poller.
func seededAwaitIO(pd *pollDesc) {
	gp := getg()
	if !gp.inRun() {
		return
	}
	from := max(nanotime(), min(max(pd.rd, pd.wd), maxWhen/2)) // deadlines of sockets are in real time
	if seededCallerListens() {
		seededAddWait(gp, from+seededListenerIdle, true)
	} else {
		seededAddWait(gp, from+seededConnectionIdle, false)
	}
}

// seededCallerListens reports whether the caller waits for a connection or a packet from anybody.
func seededCallerListens() bool {
	var pcs [8]uintptr
	for _, pc := range pcs[:callers(2, pcs[:])] {
		method, _ := stringslite.CutPrefix(funcname(findfunc(pc)), "internal/poll.(*FD).")
		for _, prefix := range [...]string{"Accept", "ReadFrom", "ReadMsg"} {
			if stringslite.HasPrefix(method, prefix) {
				return true
			}
		}
	}
	return false
}

// expectsAnswer reports whether the I/O may still finish, so that virtual time must not jump. now
// is the real time. A goroutine of a frozen or ended group expects nothing. Any other expects an
// answer if one of these is true:
//
//   - Its I/O has just finished (answered).
//   - Its wait is not idle yet, and the simulation has not started since the wait began (fresh).
//   - It is no listener, and a subprocess of its group or a recent write may still cause an answer.
func (w seededIOWait) expectsAnswer(now int64) bool {
	group, status := w.gp.seeded.group, readgstatus(w.gp)&^_Gscan
	answered := status != _Gwaiting && status != _Gsyscall                              // it is about to queue for the turn
	hasChild := group.children > 0 && (group != &seededSharedGroup || !seededRun.begun) // a child of main may be a permanent server
	fresh := now < w.idleAt && w.inRun == seededRun.begun
	return !group.frozen && !group.ended && (answered || fresh || !w.listens && (hasChild || now < seededRealIO.busyUntil))
}

// seededExpectsAnswer reports whether any wait expects an answer. It also drops the waits that are
// over.
func seededExpectsAnswer() (expects bool) {
	r := &seededRealIO
	if len(r.waits) == 0 {
		return false
	}
	if r.polled != r.calls && netpollinited() { // the program may have written to its own idle socket
		r.polled = r.calls
		systemstack(func() {
			ready, delta := netpoll(0)
			injectglist(&ready)
			netpollAdjustWaiters(delta)
		})
	}
	now, kept := nanotime(), r.waits[:0]
	for _, w := range r.waits {
		if w.gp.seeded.idleAt == w.idleAt {
			kept, expects = append(kept, w), expects || w.expectsAnswer(now)
		}
	}
	r.waits = kept
	return expects
}

// seededAllowedStep returns how far virtual time may move now. want is the time to the next timer,
// or 0 if there is none. While an answer is expected, it first sleeps in real time.
func seededAllowedStep(want int64) int64 {
	const nap = 1e6
	r := &seededRealIO
	if !seededExpectsAnswer() && want > 0 {
		return want
	}
	if r.slept == 0 || want == 0 {
		defer SeededSuspend().Resume()
		timeSleep(nap)
		r.slept = nap // a busy computer sleeps longer, but it answers later, too
	}
	step := min(want, r.slept)
	r.slept -= step
	return step
}

// seededEnterSyscall gives an ID to the system call that begins, so that seededWatchSyscalls can
// see whether it blocks.
//
//go:nosplit
func seededEnterSyscall() {
	if gp, r := getg(), &seededRealIO; gp.inRun() && !gp.seeded.isCoordinator {
		r.calls++
		gp.seeded.syscallID, r.caller = r.calls, gp.guintptr()
		r.call.Store(r.calls)
	}
}

// seededExitSyscall is called after a system call. If seededWatchSyscalls has taken the turn
// meanwhile, it waits for a new one. Both swap seededRealIO.call to 0, so exactly one of them wins.
//
//go:nosplit
func seededExitSyscall(gp *g) {
	call := gp.seeded.syscallID
	gp.seeded.syscallID = 0
	if call != 0 && !seededRealIO.call.CompareAndSwap(call, 0) {
		gp.seeded.needsTurn = true
		mcall(seededYield)
		gp.seeded.idleAt = 0
	}
}

// seededWatchSyscalls is the watchdog. It takes the turn from a goroutine whose system call blocks.
// Otherwise a read from a pipe could wait forever for a goroutine that needs the turn to write.
// Taking the turn disturbs the run, so a call may block for 2 s, unless the run is disturbed
// already. The watchdog counts its checks instead of reading the clock, which also moves while a
// debugger or a busy computer stops this process.
func seededWatchSyscalls() {
	r := &seededRealIO
	for last, checks := uint64(0), 0; ; {
		interval, maxChecks := int64(100e6), 20
		if seededRun.disturbed {
			interval, maxChecks = 5e6, 1
		}
		timeSleep(interval)
		checks++
		if call := r.call.Load(); call == 0 || call != last {
			last, checks = call, 0
		}
		if checks < maxChecks || !r.call.CompareAndSwap(last, 0) {
			continue
		}
		gp, idleAt := r.caller.ptr(), int64(maxWhen)
		if gp.seeded.group == &seededSharedGroup { // such as a watcher of files
			idleAt = nanotime() + seededConnectionIdle
		}
		seededRun.disturbed = true
		seededAddWait(gp, idleAt, false)
		systemstack(func() { seededQueueAndPass(nil, true) })
	}
}

// SeededDisturb is called before the caller does something that is not deterministic.
//
//go:noinline
func SeededDisturb() {
	if getg().inRun() {
		seededRun.disturbed = true
	}
}

// SeededSocket is called before a real socket is opened, which disturbs the run. A socket of init
// or main does so only when it is used.
//
//go:noinline
func SeededSocket() {
	if getg().seeded.group != &seededSharedGroup {
		SeededDisturb()
	}
}

// SeededAddChildren adds to the number of subprocesses of the caller's group. more may be negative.
//
//go:noinline
func SeededAddChildren(more int) {
	if gp := getg(); gp.inRun() {
		gp.seeded.group.children = max(0, gp.seeded.group.children+more)
	}
}
