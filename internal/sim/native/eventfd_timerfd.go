//go:build linux && amd64

package native

import (
	"math"

	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/sim/machine"
)

// This file implements eventfd and timerfd for simulated programs. Their Read and Write methods
// never wait, but return EAGAIN. Their edges methods return counters that tell an epoll with
// EPOLLET whether something has changed.

// counterCalls has the calls for eventfd and timerfd.
var counterCalls = Table{
	unix.SYS_EVENTFD:         Supported(withFlags(1, noFlags, (*Process).eventfd)),
	unix.SYS_EVENTFD2:        Supported((*Process).eventfd),
	unix.SYS_TIMERFD_CREATE:  Supported((*Process).timerfdCreate),
	unix.SYS_TIMERFD_SETTIME: Partial((*Process).timerfdSettime, "no `TFD_TIMER_CANCEL_ON_SET`"),
	unix.SYS_TIMERFD_GETTIME: Supported((*Process).timerfdGettime),
}

// countSize is the size of the counter that a read returns, and maxCount is the largest value of an
// eventfd.
const countSize, maxCount = 8, math.MaxUint64 - 1

// eventCounter is an eventfd.
type eventCounter struct {
	count       uint64
	isSemaphore bool
	changes     machine.Edges
}

func (p *Process) eventfd(a Args) int64 {
	count, flags := uint32(a[0]), onlyFlags(a[1], unix.EFD_CLOEXEC|unix.EFD_NONBLOCK|unix.EFD_SEMAPHORE)
	return p.OpenObject(&eventCounter{count: uint64(count), isSemaphore: flags&unix.EFD_SEMAPHORE != 0}, flags)
}

func (c *eventCounter) Events(*Process) (has machine.Events) {
	if c.count > 0 {
		has = unix.POLLIN
	}
	if c.count < maxCount {
		has |= unix.POLLOUT
	}
	return has
}

func (c *eventCounter) Read(_ *Process, b []byte) (int, machine.Errno) {
	taken := c.count
	switch {
	case len(b) < countSize:
		return 0, machine.EINVAL
	case taken == 0:
		return 0, machine.EAGAIN
	case c.isSemaphore:
		taken = 1
	}
	c.count -= taken
	// With EPOLLET, each read is an edge for writers. An epoll detects those by a change of
	// Refusals.
	c.changes.Refusals++
	return copy(b, encode(taken)), 0
}

func (c *eventCounter) Write(_ *Process, b []byte) (int, machine.Errno) {
	added := decode[uint64](b)
	switch {
	case len(b) != countSize || added > maxCount:
		return 0, machine.EINVAL
	case added > maxCount-c.count:
		return 0, machine.EAGAIN
	}
	c.count += added
	c.changes.Arrivals++
	return countSize, 0
}

func (c *eventCounter) edges() machine.Edges                 { return c.changes }
func (c *eventCounter) clone(map[*openFile]*openFile) Object { return new(*c) }

// timerFile is a timerfd.
type timerFile struct {
	clock    int32
	absolute bool  // whether next is a time on that clock; otherwise, a change of the wall clock does not matter
	next     int64 // its first expiry that was not read yet, or 0 if it is disarmed
	interval int64
	timesSet uint32 // a change tells an epoll with EPOLLET that the timer was set again
}

// timerSetting is struct itimerspec.
type timerSetting struct{ interval, value unix.Timespec }

func (p *Process) timerfdCreate(a Args) int64 {
	clock, flags := int32(a[0]), onlyFlags(a[1], unix.TFD_CLOEXEC|unix.TFD_NONBLOCK)
	Require(clock != unix.CLOCK_REALTIME_ALARM && clock != unix.CLOCK_BOOTTIME_ALARM, unix.EPERM)
	Require(clock == unix.CLOCK_REALTIME || clock == unix.CLOCK_MONOTONIC || clock == unix.CLOCK_BOOTTIME, unix.EINVAL)
	return p.OpenObject(&timerFile{clock: clock}, flags)
}

func (p *Process) timerfdSettime(a Args) int64 {
	fd, flags, at, oldAt := a[0], onlyFlags(a[1], unix.TFD_TIMER_ABSTIME|unix.TFD_TIMER_CANCEL_ON_SET), a[2], a[3]
	const valueOffset = 16 // in struct itimerspec
	t := ObjectAt[*timerFile](p, fd)
	interval, value := p.ReadDuration(at), p.ReadDuration(at+valueOffset)
	if flags&unix.TFD_TIMER_CANCEL_ON_SET != 0 {
		p.Ignores("TFD_TIMER_CANCEL_ON_SET")
	}
	Store(p, oldAt, t.setting(p))
	t.absolute = flags&unix.TFD_TIMER_ABSTIME != 0
	t.next, t.interval = value, interval
	t.timesSet++
	if value != 0 && !t.absolute {
		t.next += p.Now()
	}
	p.WakeHolders(p.file(fd))
	return 0
}

func (p *Process) timerfdGettime(a Args) int64 {
	fd, out := a[0], a[1]
	return Store(p, out, ObjectAt[*timerFile](p, fd).setting(p))
}

// left returns the nanoseconds until timerFile.next.
func (t *timerFile) left(p *Process) int64 {
	if t.absolute {
		return t.next - p.Clock(t.clock)
	}
	return t.next - p.Now()
}

// setting returns the result of timerfd_gettime.
func (t *timerFile) setting(p *Process) timerSetting {
	left := t.left(p)
	disarmed, expired := t.next == 0, left <= 0
	if disarmed || expired && t.interval == 0 {
		left = 0
	} else if expired {
		left = t.interval + left%t.interval // until the next expiry; the remainder is not positive
	}
	return timerSetting{unix.NsecToTimespec(t.interval), unix.NsecToTimespec(left)}
}

// Events reports whether the timer has expired. If not, it tells the process when to wake up. That
// suffices, because the process calls Events each time before it waits.
func (t *timerFile) Events(p *Process) machine.Events {
	if t.next == 0 {
		return 0
	}
	if left := t.left(p); left > 0 {
		p.WakeBy(p.TimerEnd(left))
		return 0
	}
	return unix.POLLIN
}

func (t *timerFile) Read(p *Process, b []byte) (int, machine.Errno) {
	expiries := int64(1)
	switch {
	case len(b) < countSize:
		return 0, machine.EINVAL
	case t.Events(p) == 0:
		return 0, machine.EAGAIN
	case t.interval == 0:
		t.next = 0
	default:
		// The time left is 0 or negative, so this adds the missed expiries.
		expiries -= t.left(p) / t.interval
		t.next += expiries * t.interval
	}
	return copy(b, encode(expiries)), 0
}

func (*timerFile) Write(*Process, []byte) (int, machine.Errno) { return 0, machine.EINVAL }
func (t *timerFile) edges() machine.Edges                      { return machine.Edges{Arrivals: t.timesSet} }
func (t *timerFile) clone(map[*openFile]*openFile) Object      { return new(*t) }
