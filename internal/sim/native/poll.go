//go:build linux && amd64

package native

import (
	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/sim/machine"
)

// events returns those of the wanted events that an open file has now.
func (p *Process) events(handle int32, wanted machine.Events) machine.Events {
	if o := p.open[handle].object; o != nil {
		return o.Events(p) & wanted
	}
	return p.Poll(handle, wanted)
}

// Ready is machine.Process.Ready for a descriptor. It is quick for sockets; see Form.HasPoller.
func (p *Process) Ready(fd int32, read bool) bool {
	if fd < machine.SignalFD {
		fd = p.handles[fd]
	}
	return p.Process.Ready(fd, read)
}

func (p *Process) poll(a Args) int64 {
	entries, count, milliseconds := a[0], a[1], int64(int32(a[2]))
	return p.pollWithin(entries, count, max(milliseconds*1e6, noTimeout))
}

func (p *Process) ppoll(a Args) int64 {
	entries, count, timeout, mask := a[0], a[1], a[2], a[3]
	p.useSignalMask(mask)
	if timeout == 0 {
		return p.pollWithin(entries, count, noTimeout)
	}
	return p.pollWithin(entries, count, p.ReadDuration(timeout))
}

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
			e.Revents = int16(p.events(handle, machine.Events(e.Events)))
			waits = append(waits, handleWait{handle, machine.Events(e.Events)})
		} else if e.Fd >= 0 {
			e.Revents = unix.POLLNVAL
		}
		if e.Revents != 0 {
			ready++
		}
	}
	if ready == 0 {
		p.block(timeout, waits...)
	}
	p.Poke(at, BytesOfAll(entries))
	return ready
}
