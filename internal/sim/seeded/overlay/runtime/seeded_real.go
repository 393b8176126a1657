//go:build peerlab_seeded

// This file is added to Go's package runtime. It lets goroutines wait for real sockets, pipes and
// subprocesses. While an answer can be expected, virtual time moves no faster than real time. Otherwise
// each timeout would expire before its answer arrives.

package runtime

import (
	"internal/runtime/atomic"
	"internal/stringslite"
)

// These are the real nanoseconds after which a listener and a connection count as idle.
const seededListenerIdle, seededConnectionIdle = 100e6, 10e9

// Except for call, seededReal belongs to the goroutine with the turn.
var seededReal struct {
	waits     []seededWait
	slept     int64 // real time that virtual time has not followed yet
	busyUntil int64 // the real time until which the latest write can get an answer

	calls, polled uint64        // the number of system calls, now and at the latest netpoll
	call          atomic.Uint64 // the number of the call that has the turn, or 0
	caller        guintptr
}

// seededWait is a wait for the real world. It is over when its goroutine has another idleAt.
type seededWait struct {
	gp      *g
	idleAt  int64 // in real time
	listens bool
	inRun   bool // it began in the run, and not in init or main
}

func seededAddWait(gp *g, idleAt int64, listens bool) {
	gp.seeded.idleAt = idleAt
	seededReal.waits = append(seededReal.waits, seededWait{gp, idleAt, listens, seededRun.begun})
}

// seededRequest is called before a write to a socket or a pipe, whose idle reader may now get an answer.
func seededRequest() {
	if getg().inRun() && seededRun.begun {
		seededReal.busyUntil = nanotime() + seededConnectionIdle
	}
}

// seededAwaitIO is called before a goroutine waits in the poller.
func seededAwaitIO(pd *pollDesc) {
	gp := getg()
	if !gp.inRun() {
		return
	}
	from := max(nanotime(), min(max(pd.rd, pd.wd), maxWhen/2)) // deadlines of sockets are in real time
	if seededListens() {
		seededAddWait(gp, from+seededListenerIdle, true)
	} else {
		seededAddWait(gp, from+seededConnectionIdle, false)
	}
}

// seededListens reports whether the caller waits for a connection or a packet from anybody.
func seededListens() bool {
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

func (w seededWait) expectsAnswer(now int64) bool {
	group, status := w.gp.seeded.group, readgstatus(w.gp)&^_Gscan
	answered := status != _Gwaiting && status != _Gsyscall                         // it is on its way to the queue
	hasChild := group.children > 0 && (group != &seededShared || !seededRun.begun) // main may have started a server
	fresh := now < w.idleAt && w.inRun == seededRun.begun
	return !group.frozen && !group.ended && (answered || fresh || !w.listens && (hasChild || now < seededReal.busyUntil))
}

// seededExpectsAnswer also forgets the waits that are over.
func seededExpectsAnswer() (expects bool) {
	r := &seededReal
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

// seededPace returns how far virtual time may move now. want is the time to the next timer, or 0 without one.
func seededPace(want int64) int64 {
	const nap = 1e6
	r := &seededReal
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

//go:nosplit
func seededEnterCall() {
	if gp, r := getg(), &seededReal; gp.inRun() && !gp.seeded.coordinates {
		r.calls++
		gp.seeded.call, r.caller = r.calls, gp.guintptr()
		r.call.Store(r.calls)
	}
}

// seededExitCall waits for the turn, if a system call has lost it.
//
//go:nosplit
func seededExitCall(gp *g) {
	call := gp.seeded.call
	gp.seeded.call = 0
	if call != 0 && !seededReal.call.CompareAndSwap(call, 0) {
		gp.seeded.waits = true
		mcall(seededYield)
		gp.seeded.idleAt = 0
	}
}

// seededWatchCalls takes the turn from a system call that blocks, because it may wait for another goroutine.
// That ends determinism, so the first such call gets 2 s. It counts looks instead of reading the clock,
// which also moves while a debugger or a busy computer stops this process.
func seededWatchCalls() {
	r := &seededReal
	for last, looks := uint64(0), 0; ; {
		every, patience := int64(100e6), 20
		if seededRun.disturbed {
			every, patience = 5e6, 1
		}
		timeSleep(every)
		looks++
		if call := r.call.Load(); call == 0 || call != last {
			last, looks = call, 0
		}
		if looks < patience || !r.call.CompareAndSwap(last, 0) {
			continue
		}
		gp, idleAt := r.caller.ptr(), int64(maxWhen)
		if gp.seeded.group == &seededShared { // such as a watcher of files
			idleAt = nanotime() + seededConnectionIdle
		}
		seededRun.disturbed = true
		seededAddWait(gp, idleAt, false)
		systemstack(func() { seededPass(nil, true) })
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

// SeededSocket is called before a socket is opened. One of init or main disturbs the run only when it is used.
//
//go:noinline
func SeededSocket() {
	if getg().seeded.group != &seededShared {
		SeededDisturb()
	}
}

// SeededChildren counts the subprocesses of the caller's group.
//
//go:noinline
func SeededChildren(more int) {
	if gp := getg(); gp.inRun() {
		gp.seeded.group.children = max(0, gp.seeded.group.children+more)
	}
}
