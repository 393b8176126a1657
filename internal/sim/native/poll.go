//go:build linux && amd64

package native

import (
	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/sim/machine"
)

// This file implements poll and ppoll for simulated programs. A handle is the simulated kernel's
// number of an open file, which several descriptors can share. machine.Events has the bits of
// POLLIN and the like.

// pollCalls has the calls that wait for several descriptors.
var pollCalls = Table{
	unix.SYS_POLL:     Supported((*Process).poll),
	unix.SYS_PPOLL:    Supported((*Process).ppoll),
	unix.SYS_SELECT:   Supported((*Process).selectFiles),
	unix.SYS_PSELECT6: Supported((*Process).pselect),

	unix.SYS_EPOLL_CREATE:  Supported((*Process).epollCreate),
	unix.SYS_EPOLL_CREATE1: Supported((*Process).epollCreate1),
	unix.SYS_EPOLL_CTL:     Supported((*Process).epollCtl),
	unix.SYS_EPOLL_WAIT:    Supported(withFlags(4, 0, (*Process).epollPwait)), // without a signal mask
	unix.SYS_EPOLL_PWAIT:   Supported((*Process).epollPwait),
	unix.SYS_EPOLL_PWAIT2:  Supported((*Process).epollPwait2),

	// Docker forbids it, so programs use epoll and threads instead.
	unix.SYS_IO_URING_SETUP: Optional(unix.ENOSYS),
}

// alwaysPolled has the events that a program gets without asking.
const alwaysPolled = machine.Failed | machine.Hangup

// events returns those of the wanted events that an open file has now.
func (p *Process) events(handle int32, wanted machine.Events) machine.Events {
	return p.open[handle].events(p) & (wanted | alwaysPolled)
}

// Ready reports whether a descriptor can be read, or else written, without blocking. It serves the
// network poller of Go programs that were built for the simulation. There, the descriptors from
// SignalFD on, such as those of sockets, equal their handles, and need no lookup.
func (p *Process) Ready(fd int32, read bool) bool {
	if fd >= machine.SignalFD {
		return p.Process.Ready(fd, read)
	}
	switch handle := p.handles[fd]; {
	case p.open[handle] == nil || p.open[handle].object == nil: // not an epoll, eventfd or the like
		return p.Process.Ready(handle, read) // package machine knows its state
	case read:
		return p.events(handle, machine.Readable) != 0
	default:
		return p.events(handle, machine.Writable) != 0
	}
}

// ReadTimeout returns the nanoseconds in a struct timespec, or NoTimeout if its address is 0.
func (p *Process) ReadTimeout(at uint64) int64 {
	if at == 0 {
		return NoTimeout
	}
	return p.ReadDuration(at)
}

func (p *Process) poll(a Args) int64 {
	entries, count, milliseconds := a[0], a[1], int64(int32(a[2]))
	return p.pollWithin(entries, count, max(milliseconds*1e6, NoTimeout))
}

func (p *Process) ppoll(a Args) int64 {
	entries, count, timeout, mask := a[0], a[1], a[2], a[3]
	p.useSignalMask(mask)
	return p.pollWithin(entries, count, p.ReadTimeout(timeout))
}

// pollWithin is poll with a timeout in nanoseconds. at is the address of the array of struct
// pollfd.
func (p *Process) pollWithin(at, count uint64, timeout int64) (ready int64) {
	const most = 1 << 20
	Require(count <= most, unix.EINVAL)
	entries := make([]unix.PollFd, count)
	p.Peek(at, BytesOfAll(entries))
	var waits []handleWait
	for i := range entries {
		e := &entries[i]
		e.Revents = 0
		if handle, isOpen := p.handles[e.Fd]; isOpen {
			wanted := machine.Events(e.Events) &^ machine.Paired // Paired is only for internal use
			e.Revents, waits = int16(p.events(handle, wanted)), append(waits, handleWait{handle, wanted})
		} else if e.Fd >= 0 {
			e.Revents = unix.POLLNVAL
		}
		if e.Revents != 0 {
			ready++
		}
	}
	if ready == 0 {
		p.block(timeout, waits...) // returns only after the timeout; otherwise the call is repeated
	}
	p.Poke(at, BytesOfAll(entries))
	return ready
}
