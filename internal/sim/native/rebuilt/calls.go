//go:build linux && amd64

package rebuilt

import (
	"fmt"
	"slices"

	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/sim/native"
	"peerlab.example/peerlab/internal/sim/native/wire"
)

// This file handles the system calls of a guest: a Go program that was built for the simulation.
// The guest writes each call into a wire.Header in shared memory, and the simulator writes the
// answer there. If a call must wait, the answer tells the guest to let that goroutine sleep and
// then repeat the call. Each such try is an "attempt".

// Kind has the settings and system calls with which package native serves these guests.
var Kind = &native.GuestKind{
	Calls: native.NewCalls(hostCalls, threadCalls), RegionsAt: wire.HeaderAt, SharedFD: wire.SharedFD, HasPoller: true,
	Alternative: "use --runner sim without --fast",
}

// threadCalls has the calls about threads and signals. A guest has one thread, and gets signals
// only through package os/signal.
var threadCalls = native.Table{
	unix.SYS_GETTID:         supported(func(p *instance, _ args) int64 { return int64(p.PID()) }),
	unix.SYS_TGKILL:         supported((*instance).tgkill),
	unix.SYS_EXIT_GROUP:     supported((*instance).exitGroup),
	unix.SYS_RT_SIGACTION:   native.Partial(handler((*instance).sigaction), signalLimit),
	unix.SYS_RT_SIGPROCMASK: native.Partial(handler((*instance).sigprocmask), signalLimit),
	unix.SYS_FUTEX:          native.Partial(handler((*instance).futex), "only waits and wakes"),
}

const signalLimit = "only `os/signal` receives signals"

type args = native.Args

func handler(h func(*instance, args) int64) native.Handler {
	return func(p *native.Process, a args) int64 { return h(p.Guest.(*instance), a) }
}

func supported(h func(*instance, args) int64) native.Row { return native.Supported(handler(h)) }

// blockedCall is a call whose goroutine sleeps until its next attempt.
type blockedCall struct {
	native.Call
	caller uint64 // the address of the goroutine
	woken  bool   // whether the guest knows that the sleep is over
}

// call makes one attempt at the guest's system call. It sets wire.Header.Next, and returns the result.
func (p *instance) call(trap uint64, a args) int64 {
	h, caller := p.header, p.header.Caller
	p.current = p.resumeCall(caller, trap)
	if fd, buf, size := a[0], a[1], a[2]; trap == unix.SYS_WRITE && fd == 2 { // standard error
		p.noteRace(buf, size)
	}
	r := p.Attempt(&p.current, a)
	switch w := p.current.PendingSync; {
	case p.current.Blocked:
		h.Next = wire.DoAgain
		p.blocked = append(p.blocked, blockedCall{Call: p.current, caller: caller})
	case w != nil:
		h.Next, h.Arg = wire.DoSyncWrite, args{uint64(w.Delay), w.FD, uint64(w.From), uint64(w.To)}
	default:
		h.Next = wire.DoReturn
	}
	return r
}

// resumeCall returns the call that the guest repeats, or else a new one.
func (p *instance) resumeCall(caller, trap uint64) native.Call {
	for i, c := range p.blocked {
		if c.caller == caller && c.Trap == trap {
			p.blocked = slices.Delete(p.blocked, i, i+1)
			return c.Call
		}
	}
	return p.NewCall(trap)
}

// wakeCalls tells the guest which blocked calls can now be repeated. It appends their goroutines to
// wire.Header.Waits, which has count entries, and returns the new count. If the whole process
// sleeps in C code, only that caller can be woken.
func (p *instance) wakeCalls(count int64) int64 {
	h := p.header
	for i := range p.blocked {
		call := &p.blocked[i]
		canRun := !call.woken && (!p.wholeProcessSleeps || call.caller == h.Caller)
		if canRun && count < int64(len(h.Waits)) && p.CanRepeat(&call.Call) {
			h.Waits[count] = wire.FileWait{Desc: call.caller, Mode: wire.EndSleep}
			call.woken = true
			count++
		}
	}
	return count
}

func (p *instance) tgkill(a args) int64 {
	pid, signal := a[0], a[2] // the process has one thread
	_, errno := p.SendSignal(int32(pid), int32(signal))
	return native.Status(errno)
}

func (p *instance) exitGroup(a args) int64 {
	code := uint8(a[0])
	p.exitWith(int(code))
	return 0
}

func (p *instance) sigaction(a args) int64 {
	signal, action, oldAction := unix.Signal(int32(a[0])), a[1], a[2]
	if signal == unix.SIGSEGV { // faults are real signals, so the real kernel needs the handler
		p.HandlesFaults = p.HandlesFaults || action != 0
		return p.RealSyscall(unix.SYS_RT_SIGACTION, a)
	}
	if action != 0 {
		p.Ignores("") // records for the user that the handler will never run
	}
	return native.Store(p.Process, oldAction, [4]uint64{})
}

func (p *instance) sigprocmask(a args) int64 {
	oldMask := a[2]
	return native.Store(p.Process, oldMask, uint64(0))
}

// futex lets C wait for a lock or a condition. The waiter polls the word, so FUTEX_WAKE has nothing
// to do.
func (p *instance) futex(a args) int64 {
	const wait, wake, waitUntil, private, realtime = 0, 1, 9, 128, 256
	word, flags, value, timeout := a[0], a[1], uint32(a[2]), a[3]
	op := uint32(flags) &^ (private | realtime)
	now := p.Process.Now()
	if op == wait { // its timeout is relative
		now -= p.Call.Began
	} else if flags&realtime != 0 {
		now = p.Machine.WallClock()
	}
	switch {
	case op == wake:
		return 0
	case op != wait && op != waitUntil:
		return p.Lacks(fmt.Sprint("operation ", op), unix.ENOSYS)
	case native.Load[uint32](p.Process, word) != value:
		return native.Status(unix.EAGAIN)
	case timeout != 0 && now >= p.ReadDuration(timeout):
		return native.Status(unix.ETIMEDOUT)
	}
	return p.Retry()
}

// callKinds tells the guest's runtime how to treat each system call: whether a goroutine can stall
// before it, whether other goroutines may run around it, and whether it takes no time.
var callKinds = func() (all [512]uint8) {
	for trap, call := range native.StallCalls {
		all[trap] = call | wire.KindSwitches
	}
	for _, trap := range []int{
		unix.SYS_READ, unix.SYS_PREAD64, unix.SYS_RECVFROM, unix.SYS_RECVMSG, unix.SYS_RECVMMSG, unix.SYS_ACCEPT4,
		unix.SYS_WRITEV, unix.SYS_SENDTO, unix.SYS_SENDMSG, unix.SYS_SENDMMSG, unix.SYS_NEWFSTATAT,
		unix.SYS_POLL, unix.SYS_PPOLL,
	} {
		all[trap] = wire.KindSwitches
	}
	// These take no time, because how often an allocator makes them depends on the addresses that
	// it gets, and so could differ between runs.
	for _, trap := range []int{unix.SYS_MMAP, unix.SYS_MUNMAP, unix.SYS_MPROTECT, unix.SYS_MREMAP, unix.SYS_MADVISE} {
		all[trap] = wire.KindFree
	}
	return all
}()
