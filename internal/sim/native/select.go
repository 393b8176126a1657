//go:build linux && amd64

package native

import (
	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/sim/machine"
)

// This file implements select and pselect6 for simulated programs. If nothing is ready, p.block
// ends the handler with a panic, and the call is repeated when a file has changed. p.block returns
// only after the timeout. Try catches a failure of the call, and returns its errno.

// selectEvents has the events that each of the three sets of select asks for. No socket has urgent data.
var selectEvents = [3]machine.Events{machine.Readable | machine.Hangup | machine.Failed, machine.Writable | machine.Failed, 0}

func (p *Process) selectFiles(a Args) int64 {
	timeoutAt, timeout := a[4], int64(NoTimeout)
	if timeoutAt != 0 {
		t := Load[unix.Timeval](p, timeoutAt)
		Require(t.Sec >= 0 && t.Usec >= 0, unix.EINVAL)
		timeout = min(t.Sec+t.Usec/1e6, maxSeconds)*1e9 + t.Usec%1e6*1e3
	}
	return p.selectWithin(a, timeout, func(rest int64) { Store(p, timeoutAt, unix.NsecToTimeval(rest)) })
}

func (p *Process) pselect(a Args) int64 {
	timeoutAt, maskAndSize := a[4], a[5]
	if maskAndSize != 0 {
		p.useSignalMask(Load[uint64](p, maskAndSize))
	}
	return p.selectWithin(a, p.ReadTimeout(timeoutAt), func(rest int64) { Store(p, timeoutAt, unix.NsecToTimespec(rest)) })
}

// selectWithin is select with a timeout in nanoseconds. When the call ends, it passes the remaining
// time to storeRest.
func (p *Process) selectWithin(a Args, timeout int64, storeRest func(int64)) (ready int64) {
	count, setsAt := int32(a[0]), a[1:4]
	Require(count >= 0, unix.EINVAL)
	var highest int32
	for fd := range p.handles {
		highest = max(highest, fd)
	}
	// Like Linux, ignore the bits beyond the descriptor table, whose size is a multiple of 64.
	tableSize := (highest | 63) + 1
	count = min(count, tableSize)
	var sets [3][]byte
	var waits []handleWait
	for i, at := range setsAt {
		if at != 0 {
			sets[i] = make([]byte, (count+63)/64*8)
			p.Peek(at, sets[i])
			ready += p.selectFrom(sets[i], count, selectEvents[i], &waits)
		}
	}
	var errno unix.Errno
	if ready == 0 {
		errno = Try(func() { p.block(timeout, waits...) })
	}
	if timeout > 0 {
		_ = Try(func() { storeRest(max(0, timeout-p.elapsed())) }) // a read-only timeout is no error
	}
	FailOn(errno)
	for i, at := range setsAt {
		if at != 0 {
			p.Poke(at, sets[i])
		}
	}
	return ready
}

// selectFrom leaves only the ready descriptors in a set, and returns their number. It adds waits for the others.
func (p *Process) selectFrom(set []byte, count int32, wanted machine.Events, waits *[]handleWait) (ready int64) {
	for i, asked := range set {
		set[i] = 0
		for fd := int32(i * 8); asked != 0 && fd < count; fd, asked = fd+1, asked>>1 {
			if asked&1 == 0 {
				continue
			}
			handle := p.handle(uint64(fd))
			if has := p.events(handle, wanted); has&wanted != 0 {
				set[i] |= 1 << (fd % 8)
				ready++
			} else if has == 0 { // an unwanted hangup would end the wait at once, again and again
				*waits = append(*waits, handleWait{handle, wanted})
			}
		}
	}
	return ready
}
