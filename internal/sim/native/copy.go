//go:build linux && amd64

package native

import (
	"io"
	"net/netip"

	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/sim/machine"
)

// copyCalls has the system calls that copy from one descriptor to another. Each peeks at its input,
// writes that, and then consumes only as much input as the output has accepted. So no data is lost
// if the output is full. A call that must wait is run again from its start, and p.Call.done has the
// bytes that it has copied so far.
var copyCalls = Table{
	unix.SYS_SENDFILE:        Supported((*Process).sendfile),
	unix.SYS_SPLICE:          Partial((*Process).splice, "only files, pipes and streams"),
	unix.SYS_COPY_FILE_RANGE: Supported((*Process).copyFileRange),
}

// copyEnd is the input or the output of a copy.
type copyEnd struct {
	fd       uint64
	offsetAt uint64 // the address of its offset, or 0 to use that of the open file
}

func (p *Process) sendfile(a Args) int64 {
	outFD, inFD, inOffsetAt, size := a[0], a[1], a[2], a[3]
	to, from := copyEnd{fd: outFD}, copyEnd{inFD, inOffsetAt}
	Require(p.isRegular(from.fd), unix.EINVAL)
	Require(!p.appends(to.fd), unix.EINVAL)
	return p.copyAll(from, to, size)
}

func (p *Process) splice(a Args) int64 {
	inFD, inOffsetAt, outFD, outOffsetAt, size, flags := a[0], a[1], a[2], a[3], a[4], a[5]
	from, to := copyEnd{inFD, inOffsetAt}, copyEnd{outFD, outOffsetAt}
	Require((p.isPipe(from.fd) || p.isPipe(to.fd)) && !p.appends(to.fd), unix.EINVAL)
	return p.copySome(from, to, size, flags)
}

func (p *Process) copyFileRange(a Args) int64 {
	inFD, inOffsetAt, outFD, outOffsetAt, size, flags := a[0], a[1], a[2], a[3], a[4], a[5]
	from, to := copyEnd{inFD, inOffsetAt}, copyEnd{outFD, outOffsetAt}
	onlyFlags(flags, 0)
	Require(p.isRegular(from.fd) && p.isRegular(to.fd), unix.EINVAL)
	Require(!p.appends(to.fd), unix.EBADF)
	return p.copyAll(from, to, size)
}

func (p *Process) appends(fd uint64) bool {
	return p.isRegular(fd) && p.file(fd).Flags&machine.Append != 0
}

// copyAll copies size bytes from a regular file, or fewer at its end or after an error. It also
// returns after one write to a pipe, or to a file with O_SYNC.
func (p *Process) copyAll(from, to copyEnd, size uint64) int64 {
	for {
		n := p.copySome(from, to, size-p.Call.done, 0)
		if n <= 0 { // the end of the input, or a negative errno
			return p.transferred(machine.Errno(-n))
		}
		p.Call.done += uint64(n)
		if p.Call.done == size || p.isPipe(to.fd) || p.Call.PendingSync != nil {
			return p.transferred(0)
		}
	}
}

// copySome makes one read and one write, and returns the bytes copied or a negative errno. It
// blocks the call if the input is empty or the output is full. flags are those of splice.
func (p *Process) copySome(from, to copyEnd, size, flags uint64) int64 {
	for _, end := range []copyEnd{from, to} {
		if end.offsetAt != 0 {
			Require(p.isRegular(end.fd), unix.ESPIPE)
		}
		if p.isSocket(end.fd) && !p.socket(end.fd).isStream() {
			return p.Lacks("a socket for messages", unix.EINVAL)
		}
	}
	b := p.scratch(min(size, maxSend))
	n, errno := p.peekInput(from, b)
	if errno == machine.EAGAIN {
		p.awaitEnd(from, machine.Readable, flags)
	}
	if n == 0 || errno != 0 {
		return Status(errno)
	}
	n, errno = p.writeOutput(to, b[:n])
	if errno == machine.EAGAIN {
		p.awaitEnd(to, machine.Writable, flags)
	}
	p.Call.BrokePipe = errno == machine.EPIPE
	if errno != 0 {
		return Status(errno)
	}
	p.takeInput(from, b[:n])
	return int64(n)
}

func (s socket) isStream() bool {
	return s.Protocol() == machine.TCP || s.LocalType() == machine.LocalStream
}

// awaitEnd waits for the input or the output of a copy. SPLICE_F_NONBLOCK applies only to pipes.
func (p *Process) awaitEnd(end copyEnd, events machine.Events, flags uint64) {
	if flags&unix.SPLICE_F_NONBLOCK == 0 || !p.isPipe(end.fd) {
		p.await(end.fd, events, 0)
	}
}

func (s socket) readStream(b []byte, peeks bool) (int, machine.Message, machine.Errno) {
	if s.Protocol() == machine.Unix {
		return s.ReceiveLocal(b, peeks)
	}
	n, errno := s.ReadStream(b, peeks)
	return n, machine.Message{}, errno
}

// peekInput reads the next bytes of the input into b, without consuming them.
func (p *Process) peekInput(from copyEnd, b []byte) (int, machine.Errno) {
	if p.isSocket(from.fd) {
		n, _, errno := p.socket(from.fd).readStream(b, true)
		return n, errno
	}
	f := p.fileForIO(from.fd)
	Require(f.Flags&machine.Read != 0, unix.EBADF)
	if p.isPipe(from.fd) {
		return f.PeekPipe(b)
	}
	Require(p.isRegular(from.fd), unix.EINVAL)
	offset, _ := f.SetOffset(0, io.SeekCurrent)
	if from.offsetAt != 0 {
		offset = Load[int64](p, from.offsetAt)
	}
	return p.Read(f, b, &offset)
}

// takeInput consumes the bytes that peekInput has returned. That cannot fail.
func (p *Process) takeInput(from copyEnd, b []byte) {
	switch {
	case from.offsetAt != 0:
		Store(p, from.offsetAt, Load[int64](p, from.offsetAt)+int64(len(b)))
	case p.isSocket(from.fd):
		_, m, _ := p.socket(from.fd).readStream(b, false)
		p.Machine.Drop(m.Passed)
	case p.isPipe(from.fd):
		p.Read(p.file(from.fd), b, nil)
	default:
		p.file(from.fd).SetOffset(int64(len(b)), io.SeekCurrent)
	}
}

func (p *Process) writeOutput(to copyEnd, b []byte) (int, machine.Errno) {
	switch {
	case to.offsetAt != 0:
		offset := Load[int64](p, to.offsetAt)
		n, errno := p.writeFile(to.fd, p.fileForIO(to.fd), b, &offset)
		Store(p, to.offsetAt, offset+int64(n))
		return n, errno
	case !p.isSocket(to.fd):
		return p.writeFile(to.fd, p.fileForIO(to.fd), b, nil)
	case p.socket(to.fd).Protocol() == machine.Unix:
		return p.socket(to.fd).SendLocal(nil, b, machine.Message{PID: p.PID()})
	}
	return p.socket(to.fd).Send(b, netip.AddrPort{})
}
