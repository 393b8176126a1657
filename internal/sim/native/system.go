//go:build linux && amd64

package native

import (
	"fmt"

	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/sim/machine"
	"peerlab.example/peerlab/internal/sim/native/wire"
)

// systemCalls has the calls about the process, its machine and the time.
var systemCalls = table{
	unix.SYS_GETPID:  supported((*instance).getpid),
	unix.SYS_GETTID:  supported((*instance).getpid),
	unix.SYS_GETPGRP: supported((*instance).getpid),
	unix.SYS_GETPPID: supported(always(1)),
	unix.SYS_GETUID:  supported(always(machine.Owner)),
	unix.SYS_GETEUID: supported(always(machine.Owner)),
	unix.SYS_GETGID:  supported(always(machine.Owner)),
	unix.SYS_GETEGID: supported(always(machine.Owner)),

	unix.SYS_KILL:       supported(func(p *instance, a args) int64 { return p.kill(a[0], a[1]) }),
	unix.SYS_TGKILL:     supported(func(p *instance, a args) int64 { return p.kill(a[0], a[2]) }),
	unix.SYS_EXIT_GROUP: supported(func(p *instance, a args) int64 { p.exitWith(int(uint8(a[0]))); return 0 }),
	unix.SYS_PIDFD_OPEN: optional(unix.ENOSYS), // Go then uses kill

	unix.SYS_UNAME:     supported((*instance).uname),
	unix.SYS_GETRANDOM: supported((*instance).getrandom),
	unix.SYS_GETRLIMIT: supported(fill(1, limit)),
	unix.SYS_PRLIMIT64: supported(fill(3, limit)),
	unix.SYS_GETRUSAGE: supported(fill(1, unix.Rusage{})),
	unix.SYS_SYSINFO:   supported(fill(0, unix.Sysinfo_t{Totalram: 8 << 30, Freeram: 4 << 30, Unit: 1, Procs: 1})),
	unix.SYS_GETCPU:    supported(fill(0, uint32(0))),

	unix.SYS_TIME:            supported((*instance).time),
	unix.SYS_GETTIMEOFDAY:    supported((*instance).gettimeofday),
	unix.SYS_CLOCK_GETTIME:   supported((*instance).clockGettime),
	unix.SYS_CLOCK_NANOSLEEP: supported((*instance).clockNanosleep),
	unix.SYS_FUTEX:           partial((*instance).futex, "only waits and wakes"),
	unix.SYS_NANOSLEEP:       supported(func(p *instance, a args) int64 { return p.clockNanosleep(args{2: a[0]}) }),

	// These have no effect that a simulated program could see.
	unix.SYS_RT_SIGPROCMASK: supported(fill(2, uint64(0))),
	unix.SYS_RT_SIGACTION:   supported(fill(2, [4]uint64{})),
	unix.SYS_GETGROUPS:      supported(always(0)),
	unix.SYS_SETRLIMIT:      ignored(),
	unix.SYS_SETPRIORITY:    noEffect(),
	unix.SYS_SCHED_YIELD:    noEffect(),
}

// limit is what programs see for each resource. Nothing enforces it.
var limit = unix.Rlimit{Cur: 1 << 30, Max: 1 << 30}

// fill returns a handler that writes a value to the address in an argument.
func fill[T any](arg int, v T) handler {
	return func(p *instance, a args) int64 { return store(p, a[arg], v) }
}

func (p *instance) getpid(args) int64 { return int64(p.PID()) }

func (p *instance) kill(pid, signal uint64) int64 {
	fatal, errno := p.SendSignal(int32(pid), int32(signal))
	if fatal {
		p.end(machine.KilledBy(int32(signal)))
	}
	return status(errno)
}

func (p *instance) uname(a args) int64 {
	var u unix.Utsname
	copy(u.Sysname[:], "Linux")
	copy(u.Release[:], "5.0.0") // so that programs try few new calls
	copy(u.Machine[:], "x86_64")
	copy(u.Nodename[:], p.Machine.Name)
	return store(p, a[0], u)
}

func (p *instance) getrandom(a args) int64 {
	b := p.scratch(a[1])
	p.Random(b)
	p.poke(a[0], b)
	return int64(len(b))
}

func (p *instance) clock(id uint64) int64 {
	if id == unix.CLOCK_REALTIME || id == unix.CLOCK_REALTIME_COARSE {
		return p.Machine.WallClock()
	}
	return p.Now()
}

func (p *instance) time(a args) int64 {
	seconds := p.Machine.WallClock() / 1e9
	store(p, a[0], seconds)
	return seconds
}

func (p *instance) gettimeofday(a args) int64 {
	return store(p, a[0], unix.NsecToTimeval(p.Machine.WallClock()))
}

func (p *instance) clockGettime(a args) int64 {
	return store(p, a[1], unix.NsecToTimespec(p.clock(a[0])))
}

func (p *instance) clockNanosleep(a args) int64 {
	length := unix.TimespecToNsec(load[unix.Timespec](p, a[2]))
	if a[1]&unix.TIMER_ABSTIME != 0 {
		length -= p.clock(a[0])
	}
	p.child.Next = wire.DoSleep
	return max(length, 1)
}

// futex lets C wait for a lock or a condition. It polls the word, so a wake-up has nothing to do.
func (p *instance) futex(a args) int64 {
	const wait, wake, waitUntil, private, realtime = 0, 1, 9, 128, 256
	word, op, value, deadline, now := a[0], uint32(a[1])&^(private|realtime), uint32(a[2]), a[3], p.Now()
	if a[1]&realtime != 0 {
		now = p.Machine.WallClock()
	}
	switch {
	case op == wake:
		return 0
	case op != waitUntil && (op != wait || deadline != 0):
		return p.lacks(fmt.Sprint("operation ", op), unix.ENOSYS)
	case load[uint32](p, word) != value:
		return status(unix.EAGAIN)
	case deadline != 0 && now >= unix.TimespecToNsec(load[unix.Timespec](p, deadline)):
		return status(unix.ETIMEDOUT)
	}
	return p.retry()
}
