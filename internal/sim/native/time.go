//go:build linux && amd64

package native

import (
	"fmt"

	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/sim/native/wire"
)

// timeCalls has the calls that read a clock, or wait for one.
var timeCalls = table{
	unix.SYS_TIME:            supported((*instance).time),
	unix.SYS_GETTIMEOFDAY:    supported((*instance).gettimeofday),
	unix.SYS_CLOCK_GETTIME:   partial((*instance).clockGettime, "no CPU time"),
	unix.SYS_CLOCK_NANOSLEEP: partial((*instance).clockNanosleep, "no CPU time"),
	unix.SYS_NANOSLEEP:       supported((*instance).nanosleep),
	unix.SYS_FUTEX:           partial((*instance).futex, "only waits and wakes"),
}

// secondsMost limits a timeout, so that its nanoseconds do not overflow.
const secondsMost = 1 << 32

// readDuration reads a struct timespec, and returns its nanoseconds.
func (p *instance) readDuration(at uint64) int64 {
	t := load[unix.Timespec](p, at)
	require(t.Sec >= 0 && uint64(t.Nsec) < 1e9, unix.EINVAL)
	return min(t.Sec, secondsMost)*1e9 + t.Nsec
}

func (p *instance) clock(id int32) int64 {
	switch id {
	case unix.CLOCK_REALTIME, unix.CLOCK_REALTIME_COARSE, unix.CLOCK_REALTIME_ALARM, unix.CLOCK_TAI:
		return p.Machine.WallClock()
	case unix.CLOCK_MONOTONIC, unix.CLOCK_MONOTONIC_COARSE, unix.CLOCK_MONOTONIC_RAW, unix.CLOCK_BOOTTIME, unix.CLOCK_BOOTTIME_ALARM:
	default:
		p.ignores(clockNames.of(uint64(uint32(id))))
	}
	return p.Now()
}

func (p *instance) time(a args) int64 {
	at, seconds := a[0], p.Machine.WallClock()/1e9
	store(p, at, seconds)
	return seconds
}

func (p *instance) gettimeofday(a args) int64 {
	at, zoneAt := a[0], a[1]
	store(p, zoneAt, [2]int32{}) // UTC
	return store(p, at, unix.NsecToTimeval(p.Machine.WallClock()))
}

func (p *instance) clockGettime(a args) int64 {
	clock, at := int32(a[0]), a[1]
	return store(p, at, unix.NsecToTimespec(p.clock(clock)))
}

func (p *instance) nanosleep(a args) int64 {
	length := a[0]
	return p.clockNanosleep(args{unix.CLOCK_MONOTONIC, 0, length})
}

func (p *instance) clockNanosleep(a args) int64 {
	now, flags, length := p.clock(int32(a[0])), a[1], p.readDuration(a[2])
	if flags&unix.TIMER_ABSTIME != 0 {
		length -= now
	}
	p.child.Next = wire.DoSleep
	return max(length, 1)
}

// futex lets C wait for a lock or a condition. It polls the word, so a wake-up has nothing to do.
func (p *instance) futex(a args) int64 {
	const wait, wake, waitUntil, private, realtime = 0, 1, 9, 128, 256
	word, op, flags, value, timeout := a[0], uint32(a[1])&^(private|realtime), a[1], uint32(a[2]), a[3]
	now := p.Now()
	if op == wait { // its timeout is relative
		now -= p.current.began
	} else if flags&realtime != 0 {
		now = p.Machine.WallClock()
	}
	switch {
	case op == wake:
		return 0
	case op != wait && op != waitUntil:
		return p.lacks(fmt.Sprint("operation ", op), unix.ENOSYS)
	case load[uint32](p, word) != value:
		return status(unix.EAGAIN)
	case timeout != 0 && now >= p.readDuration(timeout):
		return status(unix.ETIMEDOUT)
	}
	return p.retry()
}
