//go:build linux && amd64

package native

import (
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/sim/machine"
	"peerlab.example/peerlab/internal/sim/native/wire"
)

// A handler never waits, because a world can be copied only between system calls. Instead, its caller
// sleeps and repeats the call with the same arguments. An openCall has what the handler must remember.

// openCall is a system call that has not returned.
type openCall struct {
	caller, trap uint64
	began        int64
	done         uint64       // the bytes that earlier attempts have transferred
	waits        []handleWait // each of them ends the caller's sleep
}

type handleWait struct {
	handle int32
	events machine.Events
}

// blockedCall is the panic that ends an attempt. It has the nanoseconds until the next one.
type blockedCall int64

// noTimeout lets a call wait forever.
const noTimeout = -1

// resumeCall returns the call that the guest repeats, or else a new one.
func (p *instance) resumeCall(trap uint64) openCall {
	caller := p.child.Caller
	for i, c := range p.blocked {
		if c.caller == caller && c.trap == trap {
			p.blocked, c.waits = slices.Delete(p.blocked, i, i+1), nil
			return c
		}
	}
	return openCall{caller: caller, trap: trap, began: p.Now()}
}

// block ends the current attempt, until one of the waits is over. It returns only if the timeout has
// passed since the first attempt.
func (p *instance) block(timeout int64, waits ...handleWait) {
	sleep := int64(time.Hour)
	if timeout != noTimeout {
		sleep = min(sleep, timeout-(p.Now()-p.current.began))
	}
	if sleep > 0 {
		p.current.waits = waits
		panic(blockedCall(sleep))
	}
}

// await is block for one descriptor. It returns if the call must fail with EAGAIN instead. flags are
// those of send and recv.
func (p *instance) await(fd uint64, events machine.Events, flags uint64) {
	if f := p.opened(fd); !f.nonblock && flags&unix.MSG_DONTWAIT == 0 {
		p.block(f.options.timeout(events), handleWait{p.handle(fd), events})
	}
}

// finishWrite gets the result of one attempt to write data. As on Linux, a blocking write to a stream or a
// pipe goes on until all is written.
func (p *instance) finishWrite(fd uint64, data buffers, flags uint64, n int, errno machine.Errno) int64 {
	if errno == 0 {
		p.current.done += uint64(n)
	}
	isShort := errno == 0 && p.current.done < data.size()
	if errno == machine.EAGAIN || isShort && !p.isRegular(fd) {
		p.await(fd, machine.Writable, flags)
	}
	return p.transferred(errno)
}

// transferred returns the bytes of all attempts of the current call. An error counts only if there are none.
func (p *instance) transferred(errno machine.Errno) int64 {
	if p.current.done > 0 {
		return int64(p.current.done)
	}
	return status(errno)
}

// retry makes the guest repeat a call soon. It is for waits that no descriptor ends, such as for a lock.
func (p *instance) retry() int64 {
	p.child.Next = wire.DoAgain
	return int64(2 * time.Millisecond)
}

// wakeCalls adds the callers whose wait is over to wire.Header.Waits, which has count entries. It returns
// the new count.
func (p *instance) wakeCalls(count int64) int64 {
	c := &p.child
	isOver := func(w handleWait) bool { return p.Poll(w.handle, w.events) != 0 }
	for i := range p.blocked {
		call := &p.blocked[i]
		canRun := !p.sleeps || call.caller == c.Caller
		if canRun && count < int64(len(c.Waits)) && slices.ContainsFunc(call.waits, isOver) {
			c.Waits[count], call.waits = wire.FileWait{Desc: call.caller, Mode: wire.EndSleep}, nil
			count++
		}
	}
	return count
}

func (p *instance) poll(a args) int64 {
	entries, count, milliseconds := a[0], a[1], int64(int32(a[2]))
	return p.pollWithin(entries, count, max(milliseconds*1e6, noTimeout))
}

func (p *instance) ppoll(a args) int64 {
	entries, count, timeout := a[0], a[1], a[2]
	if timeout == 0 {
		return p.pollWithin(entries, count, noTimeout)
	}
	return p.pollWithin(entries, count, p.readDuration(timeout))
}

func (p *instance) pollWithin(at, count uint64, timeout int64) (ready int64) {
	const most = 1 << 20
	require(count <= most, unix.EINVAL)
	entries := make([]unix.PollFd, count)
	p.peek(at, bytesOfAll(entries))
	var waits []handleWait
	for i := range entries {
		e := &entries[i]
		e.Revents = 0
		if handle, isOpen := p.handles[e.Fd]; isOpen {
			e.Revents = int16(p.Poll(handle, machine.Events(e.Events)))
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
	p.poke(at, bytesOfAll(entries))
	return ready
}
