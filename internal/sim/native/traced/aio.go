//go:build linux && amd64

package traced

import (
	"slices"

	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/sim/machine"
	"peerlab.example/peerlab/internal/sim/native"
)

// This file has the contexts and calls of kernel AIO. A request without a sync completes within
// io_submit. The others complete after the time of a sync, in an order that the seed picks.

var aioCalls = native.Table{
	unix.SYS_IO_SETUP:     supported((*thread).ioSetup),
	unix.SYS_IO_DESTROY:   supported((*thread).ioDestroy),
	unix.SYS_IO_SUBMIT:    partial((*thread).ioSubmit, "reads, writes and syncs of files"),
	unix.SYS_IO_GETEVENTS: supported((*thread).ioGetEvents),
	unix.SYS_IO_CANCEL:    native.Supported(native.Always(native.Status(unix.EINVAL))), // Linux cannot cancel those either
}

// asyncIO is the AIO state of a process. Neither a child nor a new program inherits it.
type asyncIO struct {
	contexts map[uint64]*ioContext // by ID
	running  []runningIO           // of all contexts
}

type ioContext struct {
	capacity int // limits running+len(events)
	running  int
	events   []ioEvent // those that the program has not fetched
}

// ioEvent is struct io_event.
type ioEvent struct {
	data, controlAt uint64
	result, _       int64
}

type runningIO struct {
	request   *native.IORequest
	context   *ioContext
	controlAt uint64
	due       int64
}

// ioSetup makes a context. On Linux, its ID is the address of a ring of events, which libaio reads.
// Here it is a page of zeros. That lacks the ring's magic number, so libaio calls io_getevents.
func (t *thread) ioSetup(a args) int64 {
	const minCapacity = 126 // Linux doubles the count, and its ring fills at least a page
	count, idAt := int(uint32(a[0])), a[1]
	native.Require(load[uint64](t, idAt) == 0 && count > 0, unix.EINVAL)
	native.Require(count <= native.MaxIORequests, unix.EAGAIN)
	id := t.RealSyscall(unix.SYS_MMAP, args{0, machine.PageSize, readWrite, unix.MAP_PRIVATE | unix.MAP_ANONYMOUS})
	if id < 0 {
		return id
	}
	if t.aio.contexts == nil {
		t.aio.contexts = map[uint64]*ioContext{}
	}
	t.aio.contexts[uint64(id)] = &ioContext{capacity: max(2*count, minCapacity)}
	return store(t, idAt, id)
}

func (t *thread) findIOContext(id uint64) *ioContext {
	c := t.aio.contexts[id]
	native.Require(c != nil, unix.EINVAL)
	return c
}

func (t *thread) ioDestroy(a args) int64 {
	id := a[0]
	if c := t.findIOContext(id); c.running > 0 {
		t.await(native.NoTimeout, alwaysRestarted, func(t *thread) bool {
			c := t.aio.contexts[id]
			return c == nil || c.running == 0
		})
	}
	delete(t.aio.contexts, id)
	return t.RealSyscall(unix.SYS_MUNMAP, args{id, machine.PageSize})
}

// ioSubmit stops at the first invalid request. It fails only if it has started none.
func (t *thread) ioSubmit(a args) int64 {
	c, count, listAt := t.findIOContext(a[0]), int64(a[1]), a[2]
	native.Require(count >= 0, unix.EINVAL)
	for i := range count {
		if errno := native.Try(func() { t.startIO(c, load[uint64](t, listAt+8*uint64(i))) }); errno != 0 {
			native.Require(i > 0, errno)
			return i
		}
	}
	return count
}

func (t *thread) startIO(c *ioContext, controlAt uint64) {
	control := load[native.IOControl](t, controlAt)
	native.Require(c.running+len(c.events) < c.capacity, unix.EAGAIN)
	r := runningIO{request: t.StartIO(control), context: c, controlAt: controlAt}
	c.running++
	if !r.request.Syncs {
		t.completeIO(r)
		return
	}
	r.due = t.Now() + t.syncTime() + r.request.Delay
	t.aio.running = append(t.aio.running, r)
}

func (p *process) completeIO(r runningIO) {
	c := r.context
	c.running--
	c.events = append(c.events, ioEvent{data: r.request.Data, controlAt: r.controlAt, result: p.FinishIO(r.request)})
}

// completeDueIO completes the requests that are due at a time.
func (p *process) completeDueIO(now int64) {
	isDue := func(r runningIO) bool { return r.due <= now }
	for _, r := range p.aio.running {
		if isDue(r) {
			p.completeIO(r)
		}
	}
	p.aio.running = slices.DeleteFunc(p.aio.running, isDue)
}

// nextIO returns when the next request is due.
func (p *process) nextIO() int64 {
	due := int64(never)
	for _, r := range p.aio.running {
		due = min(due, r.due)
	}
	return due
}

// endIO completes all requests and drops the contexts, as Linux does in exit and execve.
func (p *process) endIO() {
	p.completeDueIO(never)
	p.aio = asyncIO{}
}

func (t *thread) ioGetEvents(a args) int64 {
	id, least, most, eventsAt, timeout := a[0], int(a[1]), int(a[2]), a[3], t.ReadTimeout(a[4])
	c := t.findIOContext(id)
	native.Require(0 <= least && least <= most, unix.EINVAL)
	interruptedMidway := t.call.Interrupted && len(c.events) > 0
	if len(c.events) < least && !interruptedMidway {
		t.await(timeout, unix.EINTR, func(t *thread) bool {
			c := t.aio.contexts[id]
			return c == nil || len(c.events) >= least
		})
	}
	count := min(most, len(c.events))
	t.Poke(eventsAt, native.BytesOfAll(c.events[:count]))
	c.events = c.events[count:]
	return int64(count)
}

// submittedFile returns the first file that the current io_submit changes or syncs, or nil.
func (t *thread) submittedFile() (file *machine.File) {
	count, listAt := int64(t.args[1]), t.args[2]
	_ = native.Try(func() { // the call itself will find a wrong address
		for i := int64(0); i < count && file == nil; i++ {
			if c := load[native.IOControl](t, load[uint64](t, listAt+8*uint64(i))); !c.IsRead() {
				file = t.StoredFile(uint64(c.FD))
			}
		}
	})
	return file
}
