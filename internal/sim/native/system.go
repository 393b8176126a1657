//go:build linux && amd64

package native

import (
	"cmp"

	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/sim/machine"
)

// systemCalls has the calls about the process and its machine.
var systemCalls = table{
	unix.SYS_GETPID:    supported((*instance).getpid),
	unix.SYS_GETTID:    supported((*instance).getpid),
	unix.SYS_GETPGRP:   supported((*instance).getpid),
	unix.SYS_GETPPID:   supported(always(1)),
	unix.SYS_GETUID:    supported(always(machine.Owner)),
	unix.SYS_GETEUID:   supported(always(machine.Owner)),
	unix.SYS_GETGID:    supported(always(machine.Owner)),
	unix.SYS_GETEGID:   supported(always(machine.Owner)),
	unix.SYS_GETGROUPS: supported(always(0)),

	unix.SYS_KILL:           supported((*instance).kill),
	unix.SYS_TGKILL:         supported((*instance).tgkill),
	unix.SYS_EXIT_GROUP:     supported((*instance).exitGroup),
	unix.SYS_PIDFD_OPEN:     optional(unix.ENOSYS), // Go then uses kill
	unix.SYS_RT_SIGACTION:   partial((*instance).sigaction, signalLimit),
	unix.SYS_RT_SIGPROCMASK: partial(fill(2, uint64(0)), signalLimit),

	unix.SYS_GETRLIMIT: supported((*instance).getrlimit),
	unix.SYS_SETRLIMIT: partial((*instance).setrlimit, resourceLimit),
	unix.SYS_PRLIMIT64: partial((*instance).prlimit, resourceLimit),
	unix.SYS_PRCTL:     partial((*instance).prctl, "only settings without a visible effect"),

	unix.SYS_UNAME:     supported((*instance).uname),
	unix.SYS_GETRANDOM: supported((*instance).getrandom),
	unix.SYS_GETCPU:    supported((*instance).getcpu),
	unix.SYS_GETRUSAGE: partial(fill(1, unix.Rusage{}), "fixed values"),
	unix.SYS_SYSINFO:   partial((*instance).sysinfo, "half of the memory is always free"),

	unix.SYS_SETPRIORITY: noEffect(),
	unix.SYS_SCHED_YIELD: noEffect(),
}

const (
	signalLimit   = "only `os/signal` receives signals"
	resourceLimit = "only `RLIMIT_NOFILE` is enforced"
)

// fill returns a handler that writes a value to the address in an argument.
func fill[T any](arg int, v T) handler {
	return func(p *instance, a args) int64 { return store(p, a[arg], v) }
}

func (p *instance) getpid(args) int64 { return int64(p.PID()) }

func (p *instance) kill(a args) int64 {
	pid, signal := int32(a[0]), int32(a[1])
	fatal, errno := p.SendSignal(pid, signal)
	if fatal {
		p.end(machine.KilledBy(signal))
	}
	return status(errno)
}

func (p *instance) tgkill(a args) int64 {
	pid, signal := a[0], a[2] // the process has one thread
	return p.kill(args{pid, signal})
}

func (p *instance) exitGroup(a args) int64 {
	code := uint8(a[0])
	p.exitWith(int(code))
	return 0
}

func (p *instance) sigaction(a args) int64 {
	signal, action, oldAction := unix.Signal(int32(a[0])), a[1], a[2]
	if signal == unix.SIGSEGV { // it comes from the real kernel
		p.handlesFaults = p.handlesFaults || action != 0
		return p.child.kernel(unix.SYS_RT_SIGACTION, a)
	}
	if action != 0 {
		p.ignores("")
	}
	return store(p, oldAction, [4]uint64{})
}

const limitCount = unix.RLIMIT_RTTIME + 1

func initialLimits() (all [limitCount]unix.Rlimit) {
	for i := range all {
		all[i] = unix.Rlimit{Cur: unix.RLIM_INFINITY, Max: unix.RLIM_INFINITY}
	}
	const large = 1 << 30 // programs compute with these limits, which are finite on Linux
	all[unix.RLIMIT_NOFILE].Max = large
	for _, resource := range []int{unix.RLIMIT_NOFILE, unix.RLIMIT_NPROC, unix.RLIMIT_STACK, unix.RLIMIT_MEMLOCK} {
		all[resource].Cur = large
	}
	return all
}

func (p *instance) getrlimit(a args) int64 {
	resource, old := a[0], a[1]
	return p.prlimit(args{0, resource, 0, old})
}

func (p *instance) setrlimit(a args) int64 {
	resource, wanted := a[0], a[1]
	return p.prlimit(args{0, resource, wanted, 0})
}

// prlimit lets a program also raise its hard limits, as if it were root.
func (p *instance) prlimit(a args) int64 {
	pid, resource, wantedAt, oldAt := int32(a[0]), uint32(a[1]), a[2], a[3]
	require(resource < limitCount, unix.EINVAL)
	if pid != 0 && pid != p.PID() {
		p.ignores("another process")
		return store(p, oldAt, initialLimits()[resource])
	}
	old := p.limits[resource]
	if wantedAt != 0 {
		wanted := load[unix.Rlimit](p, wantedAt)
		require(wanted.Cur <= wanted.Max, unix.EINVAL)
		switch p.limits[resource] = wanted; resource {
		case unix.RLIMIT_CPU, unix.RLIMIT_FSIZE, unix.RLIMIT_DATA, unix.RLIMIT_AS: // a program could exceed these
			if wanted.Cur < old.Cur {
				p.ignores(limitNames.of(uint64(resource)))
			}
		}
	}
	return store(p, oldAt, old)
}

func (p *instance) prctl(a args) int64 {
	switch option := uint64(uint32(a[0])); option {
	case unix.PR_SET_NAME, unix.PR_SET_VMA, unix.PR_SET_DUMPABLE, unix.PR_SET_NO_NEW_PRIVS, unix.PR_SET_THP_DISABLE:
		return 0
	default:
		return p.lacks(prctlNames.of(option), unix.ENOSYS)
	}
}

func (p *instance) sysinfo(a args) int64 {
	out, memory := a[0], uint64(cmp.Or(p.Machine.Memory, machine.DefaultMemory))
	return store(p, out, unix.Sysinfo_t{Totalram: memory, Freeram: memory / 2, Unit: 1, Procs: 1})
}

func (p *instance) uname(a args) int64 {
	at := a[0]
	var u unix.Utsname
	copy(u.Sysname[:], "Linux")
	copy(u.Release[:], "5.0.0") // so that programs try few new calls
	copy(u.Machine[:], "x86_64")
	copy(u.Nodename[:], p.Machine.Name)
	return store(p, at, u)
}

func (p *instance) getrandom(a args) int64 {
	at, size := a[0], a[1] // the flags only say whether to wait for entropy
	b := p.scratch(size)
	p.Random(b)
	p.poke(at, b)
	return int64(len(b))
}

func (p *instance) getcpu(a args) int64 {
	cpu, node := a[0], a[1]
	store(p, cpu, uint32(0))
	return store(p, node, uint32(0))
}
