//go:build linux && amd64

package native

import (
	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/sim/machine"
)

// Object is a special kind of open file, such as an epoll or a signalfd, that the simulated kernel
// (package machine) does not implement itself. Its methods get the process that uses it, and never
// wait. After a change for which other processes may wait, call WakeHolders.
type Object interface {
	Events(*Process) machine.Events
	// Read and Write return EAGAIN if the caller must wait for Events.
	Read(*Process, []byte) (int, machine.Errno)
	Write(*Process, []byte) (int, machine.Errno)
}

// cloneableObject is an Object with state. When the simulation is copied, the copy needs its own.
type cloneableObject interface {
	// clone returns a copy. copies maps each open file of the process to its copy.
	clone(copies map[*openFile]*openFile) Object
}

// edgeObject is an Object that counts its changes. With these counters, an epoll with EPOLLET
// notices that more data has arrived although the object was readable already.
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
	// A read that empties the object counts as a change, too. If the object is readable after that,
	// something must have arrived.
	edges.Arrivals += f.drains
	return edges
}

// OpenObject returns a new descriptor for o. flags may have O_NONBLOCK and O_CLOEXEC.
func (p *Process) OpenObject(o Object, flags uint64) int64 {
	p.needDescriptors(1)
	return p.addNew(p.OpenAnonymous(), openFile{object: o}, flags)
}

// ObjectAt returns the object of a descriptor. It fails the system call unless that has the type T.
func ObjectAt[T Object](p *Process, fd uint64) T {
	o, ok := p.openFileOf(fd).object.(T)
	Require(ok, unix.EINVAL)
	return o
}

// ReplaceObject replaces the object of a descriptor, which must have the same type.
func ReplaceObject[T Object](p *Process, fd uint64, o T) {
	ObjectAt[T](p, fd)
	p.openFileOf(fd).object = o
}

// readFile reads from the descriptor fd, whose file is f: from its Object if it has one, or else
// from the simulated kernel.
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

// writeFile writes to the descriptor fd, whose file is f, or to its Object. After a write with
// O_SYNC, it notes in the current call which bytes must be synced before that returns.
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
