//go:build linux && amd64

package native

import (
	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/sim/machine"
)

// Object is an open file that package machine does not know, such as a signalfd. Its methods get the process
// that uses it, and never wait. One that changes in a way for which others may wait needs WakeHolders.
type Object interface {
	Events(*Process) machine.Events
	// Read and Write return EAGAIN if the caller must wait for Events.
	Read(*Process, []byte) (int, machine.Errno)
	Write(*Process, []byte) (int, machine.Errno)
}

// OpenObject returns a new descriptor. flags may have O_NONBLOCK and O_CLOEXEC.
func (p *Process) OpenObject(o Object, flags uint64) int64 {
	p.needDescriptors(1)
	return p.addNew(p.OpenAnonymous(), openFile{object: o}, flags)
}

// ObjectAt returns the object of a descriptor, which must have the type T.
func ObjectAt[T Object](p *Process, fd uint64) T {
	o, ok := p.opened(fd).object.(T)
	Require(ok, unix.EINVAL)
	return o
}

// readFile is machine.Process.Read for a file or an object.
func (p *Process) readFile(fd uint64, f *machine.File, b []byte, offset *int64) (int, machine.Errno) {
	if o := p.opened(fd).object; o != nil {
		return o.Read(p, b)
	}
	return p.Read(f, b, offset)
}

// writeFile is the counterpart of readFile.
func (p *Process) writeFile(fd uint64, f *machine.File, b []byte, offset *int64) (int, machine.Errno) {
	if o := p.opened(fd).object; o != nil {
		return o.Write(p, b)
	}
	return p.Write(f, b, offset)
}
