//go:build linux && amd64

package native

import (
	"fmt"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/sim/machine"
)

// This file implements blocking system calls. The handler of a call never waits, because the
// simulation can be copied only while no handler is running. Instead, the handler ends early, the
// calling thread sleeps, and the handler is then run again with the same arguments. Each such run
// is an "attempt". A Call has what the handler must remember between attempts.

// Call is a system call that has not returned.
type Call struct {
	Trap  uint64 // the number of the system call
	Began int64  // the time of its first attempt
	// Interrupted is set by the package that runs the guest, for the last attempt, if a signal ends
	// the wait.
	Interrupted bool

	// An attempt sets these.
	Blocked     bool       // the thread must sleep, and then make another attempt
	SignalMask  *uint64    // replaces the thread's mask while it waits, as in ppoll
	BrokePipe   bool       // whether the thread gets SIGPIPE
	PendingSync *SyncWrite // what the thread must do before a write returns

	dialed   bool      // whether this call of connect has sent the SYN
	lockWait *lockWait // the record lock for which it waits, or nil

	done  uint64       // the bytes that earlier attempts have transferred
	waits []handleWait // any of these ends the thread's sleep; each keeps its file open
	held  *heldFile    // nil unless the call waits for a single file
}

// heldFile is the descriptor for which a call waits. As on Linux, the call keeps using that file, even if another
// thread closes or replaces the descriptor. Java closes its sockets in that way.
type heldFile struct{ fd, handle int32 }

// handleWait is a wait for events on an open file. handle is the simulated kernel's number for that
// file, which all of its descriptors share.
type handleWait struct {
	handle int32
	events machine.Events
}

// blockedCall is the panic value that ends an attempt which must wait. It is the number of
// nanoseconds after which the call is repeated at the latest.
type blockedCall int64

// NoTimeout lets a call wait forever.
const NoTimeout = -1

// Restartable is the error of an interrupted call that SA_RESTART repeats. Linux calls it ERESTARTSYS.
const Restartable unix.Errno = 512

// NewCall returns a call that begins now.
func (p *Process) NewCall(trap uint64) Call { return Call{Trap: trap, Began: p.Now()} }

// CanRepeat reports whether one of the files for which a call waits is ready.
func (p *Process) CanRepeat(c *Call) bool {
	return slices.ContainsFunc(c.waits, func(w handleWait) bool { return p.events(w.handle, w.events) != 0 })
}

// AwaitedFile describes the single file or socket for which a call waits, or returns "".
func (p *Process) AwaitedFile(c *Call) string {
	if c.held == nil {
		return ""
	}
	switch d := p.Description(c.held.handle); {
	case d.File != nil && d.File.Stat().Type == machine.TypePipe:
		return "pipe"
	case d.File != nil:
		return d.File.Path()
	case d.Socket == nil:
		return ""
	case d.Socket.LocalType() != 0:
		return "Unix socket"
	case d.Socket.Remote().IsValid():
		return d.Socket.Remote().String()
	default:
		return fmt.Sprint("port ", d.Socket.Local().Port())
	}
}

func (p *Process) releaseAll(waits []handleWait) {
	for _, w := range waits {
		p.release(w.handle)
	}
}

// elapsed returns the nanoseconds since the first attempt of the current call.
func (p *Process) elapsed() int64 { return p.Now() - p.Call.Began }

// block ends the current attempt with a panic, so that the thread sleeps until one of the waits is
// over. It returns only if the timeout has passed since the first attempt.
func (p *Process) block(timeout int64, waits ...handleWait) {
	sleep := int64(time.Hour) // a longer wait takes several attempts
	if timeout != NoTimeout {
		sleep = min(sleep, timeout-p.elapsed())
	}
	if sleep <= 0 {
		return
	}
	Require(!p.Call.Interrupted, unix.EINTR)
	for _, w := range waits {
		p.users[w.handle]++ // keeps the file open until releaseAll
	}
	p.Call.waits = waits
	panic(blockedCall(sleep))
}

// Block ends the current attempt, so that the thread sleeps for up to timeout. No file wakes it. It
// is for waits such as on a futex, whose end the calling package detects by itself. It returns only
// if the timeout has passed since the first attempt.
func (p *Process) Block(timeout int64) { p.block(timeout) }

// await blocks the call until a descriptor has events. It returns if the call must not wait or has
// timed out; the handler then fails with EAGAIN, or returns the bytes that it has transferred.
// flags are those of send and recv.
func (p *Process) await(fd uint64, events machine.Events, flags uint64) {
	c, f := p.Call, p.openFileOf(fd)
	nonblocking := f.nonblock || flags&unix.MSG_DONTWAIT != 0
	interruptedMidway := c.Interrupted && c.done > 0
	if nonblocking || interruptedMidway {
		return
	}
	timeout := f.options.timeout(events)
	// As on Linux, SA_RESTART repeats an interrupted call only if its socket has no timeout.
	Require(!c.Interrupted || timeout != NoTimeout, Restartable)
	p.blockOnFile(fd, events, timeout)
}

// blockOnFile is block for one descriptor. The call keeps using that file; see heldFile.
func (p *Process) blockOnFile(fd uint64, events machine.Events, timeout int64) {
	handle := p.handle(fd)
	p.Call.held = &heldFile{int32(fd), handle}
	p.block(timeout, handleWait{handle, events})
}

// finishWrite turns the outcome of one attempt to write data into the result of the call. As on
// Linux, a blocking write to a stream or a pipe waits and continues until all is written.
func (p *Process) finishWrite(fd uint64, data iovecs, flags uint64, n int, errno machine.Errno) int64 {
	if errno == 0 {
		p.Call.done += uint64(n)
	}
	isShort := errno == 0 && p.Call.done < data.size()
	mustContinue := isShort && !p.isRegular(fd) && p.openFileOf(fd).object == nil // not an eventfd or the like
	if errno == machine.EAGAIN || mustContinue {
		p.await(fd, machine.Writable, flags)
	}
	p.Call.BrokePipe = errno == machine.EPIPE && flags&unix.MSG_NOSIGNAL == 0
	return p.transferred(errno)
}

// transferred returns the bytes of all attempts of the current call. An error counts only if there are none.
func (p *Process) transferred(errno machine.Errno) int64 {
	if p.Call.done > 0 {
		return int64(p.Call.done)
	}
	return Status(errno)
}

// Retry makes the thread repeat its call soon. It is for waits that no descriptor ends, such as for
// a lock.
func (p *Process) Retry() int64 {
	Require(!p.Call.Interrupted, Restartable)
	panic(blockedCall(2 * time.Millisecond))
}

// useSignalMask reads the mask of a call such as ppoll, unless its address is 0.
func (p *Process) useSignalMask(at uint64) {
	if at != 0 {
		p.Call.SignalMask = new(Load[uint64](p, at))
	}
}
