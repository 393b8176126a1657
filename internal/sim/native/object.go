//go:build linux && amd64

package native

import (
	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/sim/machine"
)

// Object is an open file that package machine does not implement, such as an epoll or a signalfd.
// Its methods get the process that uses it, and never wait. After a change for which other
// processes may wait, call WakeHolders.
type Object interface {
	Events(*Process) machine.Events
	// Read and Write return EAGAIN if the caller must wait for Events.
	Read(*Process, []byte) (int, machine.Errno)
	Write(*Process, []byte) (int, machine.Errno)
}

// cloneableObject is an Object with state, which a copy of the world must not share.
type cloneableObject interface {
	// clone returns a copy. copies maps each open file of the process to its copy.
	clone(copies map[*openFile]*openFile) Object
}

// edgeObject is an Object that can change again while it is ready; see machine.Edges.
type edgeObject interface{ edges() machine.Edges }

// events returns all events that an open file has now.
func (f *openFile) events(p *Process) machine.Events {
	if f.object != nil {
		return f.object.Events(p)
	}
	return f.description.Events()
}

// edges returns the counters from which EPOLLET tells whether the file has changed.
func (f *openFile) edges() machine.Edges {
	edges := f.description.Edges()
	if o, ok := f.object.(edgeObject); ok {
		edges = o.edges()
	}
	edges.Arrivals += f.drains // if it is readable again, then something has arrived
	return edges
}

// OpenObject returns a new descriptor. flags may have O_NONBLOCK and O_CLOEXEC.
func (p *Process) OpenObject(o Object, flags uint64) int64 {
	p.needDescriptors(1)
	return p.addNew(p.OpenAnonymous(), openFile{object: o}, flags)
}

// ObjectAt returns the object of a descriptor, which must have the type T.
func ObjectAt[T Object](p *Process, fd uint64) T {
	o, ok := p.openFileOf(fd).object.(T)
	Require(ok, unix.EINVAL)
	return o
}

// readFile is machine.Process.Read for a file or an object.
func (p *Process) readFile(fd uint64, f *machine.File, b []byte, offset *int64) (int, machine.Errno) {
	open := p.openFileOf(fd)
	if open.object == nil {
		return p.Read(f, b, offset)
	}
	n, errno := open.object.Read(p, b)
	if errno == 0 {
		p.WakeHolders(f)
	}
	if open.events(p)&machine.Readable == 0 {
		open.drains++
	}
	return n, errno
}

// writeFile is the counterpart of readFile.
func (p *Process) writeFile(fd uint64, f *machine.File, b []byte, offset *int64) (int, machine.Errno) {
	if o := p.openFileOf(fd).object; o != nil {
		p.WakeHolders(f)
		return o.Write(p, b)
	}
	n, errno := p.Write(f, b, offset)
	if start, end := f.TakePendingSync(); end > 0 {
		p.Call.PendingSync = &SyncWrite{int64(p.SyncDelay(f)), fd, start, end}
	}
	return n, errno
}
