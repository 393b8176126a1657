//go:build linux && amd64

package native

import (
	"slices"

	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/sim/machine"
)

// This file implements epoll for simulated programs. Files do not notify an epoll when they change.
// Instead, the epoll checks all its files whenever it is polled.
//
// For EPOLLET, an entry compares its file with the previous check. It triggers only where Linux
// promises that: if something has arrived, if there is room after a write that did not fit, or if
// the connection has changed. So a program that leaves data unread hangs here as it does on Linux.

// epoll is the state behind an epoll descriptor. It implements Object. Its entries are in the order
// in which it reports them.
type epoll struct{ entries []*epollEntry }

// epollEntry is a file that was added with epoll_ctl. As on Linux, it lasts until the file is
// closed in all processes, even if its descriptor is closed earlier.
type epollEntry struct {
	fd       int32
	file     *openFile
	event    unix.EpollEvent
	disabled bool // it has EPOLLONESHOT, and has fired

	// These are for EPOLLET.
	triggered  bool           // an edge has occurred, and was not reported yet
	lastEvents machine.Events // the file's events at the previous check
	edges      machine.Edges  // its counts of arrivals and of refused writes at that check
}

// readyEvents returns the events that the entry would report now. With EPOLLET, it also records the
// file's state, for the next check.
func (e *epollEntry) readyEvents(p *Process) machine.Events {
	if e.disabled || e.file.description.Closed() {
		return 0
	}
	has := e.file.events(p)
	// Paired exists only in the simulated kernel, so a program cannot ask for it.
	wanted := machine.Events(e.event.Events)&^machine.Paired | alwaysPolled
	if e.event.Events&unix.EPOLLET == 0 {
		return has & wanted
	}
	edges, newEvents := e.file.edges(), has&^e.lastEvents
	if edges.Arrivals != e.edges.Arrivals {
		newEvents |= has & (machine.Readable | machine.Failed)
	}
	if edges.Refusals != e.edges.Refusals {
		newEvents |= has & machine.Writable
	}
	e.lastEvents, e.edges = has, edges
	// A hangup changes the connection, so it is an edge even without EPOLLRDHUP.
	hasNewEdge := newEvents&(wanted|machine.ReadHangup) != 0
	isReady := has&wanted != 0
	e.triggered = isReady && (e.triggered || hasNewEdge)
	if !e.triggered {
		return 0
	}
	return has & wanted
}

func (ep *epoll) Events(p *Process) machine.Events {
	if slices.ContainsFunc(ep.entries, func(e *epollEntry) bool { return e.readyEvents(p) != 0 }) {
		return machine.Readable
	}
	return 0
}

func (*epoll) Read(*Process, []byte) (int, machine.Errno)  { return 0, machine.EINVAL }
func (*epoll) Write(*Process, []byte) (int, machine.Errno) { return 0, machine.EINVAL }

// edges returns a counter that changes whenever one of the files has an edge. It is for an epoll
// that is itself an entry with EPOLLET.
func (ep *epoll) edges() (sum machine.Edges) {
	for _, e := range ep.entries {
		edges := e.file.edges()
		sum.Arrivals += edges.Arrivals + edges.Refusals
	}
	return sum
}

// clone returns an epoll that watches the copies of the files. It omits open files without a copy.
func (ep *epoll) clone(copies map[*openFile]*openFile) Object {
	c := &epoll{}
	for _, e := range ep.entries {
		entry := *e
		if !e.file.description.Closed() { // a closed one never changes
			entry.file = copies[e.file]
		}
		if entry.file != nil {
			c.entries = append(c.entries, &entry)
		}
	}
	return c
}

// HasWatchedFiles reports whether the copies of the epolls of a process have all their entries.
func (c FileCopies) HasWatchedFiles(original *Process) bool {
	for _, f := range original.open {
		if ep, ok := f.object.(*epoll); ok && len(c[f].object.(*epoll).entries) != len(ep.entries) {
			return false
		}
	}
	return true
}

// containsEpoll reports whether f is ep itself, or an epoll that has it as an entry at any depth.
func (f *openFile) containsEpoll(ep *epoll) bool {
	inner, ok := f.object.(*epoll)
	if !ok {
		return false
	}
	return inner == ep || slices.ContainsFunc(inner.entries, func(e *epollEntry) bool { return e.file.containsEpoll(ep) })
}

// collect returns at most limit events. Their entries move to the end, so that none starves.
func (ep *epoll) collect(p *Process, limit int) (events []unix.EpollEvent) {
	var reported []*epollEntry
	// Take out the entries that are reported, and those of closed files. Only the former return.
	ep.entries = slices.DeleteFunc(ep.entries, func(e *epollEntry) bool {
		if len(events) == limit {
			return false
		}
		has := e.readyEvents(p)
		if has == 0 {
			return e.file.description.Closed()
		}
		event := e.event
		event.Events = uint32(has)
		e.triggered = false
		e.disabled = e.event.Events&unix.EPOLLONESHOT != 0
		events, reported = append(events, event), append(reported, e)
		return true
	})
	ep.entries = append(ep.entries, reported...)
	return events
}

func (p *Process) epollCreate(a Args) int64 {
	size := int32(a[0])
	Require(size > 0, unix.EINVAL)
	return p.OpenObject(&epoll{}, 0)
}

func (p *Process) epollCreate1(a Args) int64 {
	flags := onlyFlags(a[0], unix.EPOLL_CLOEXEC)
	return p.OpenObject(&epoll{}, flags)
}

// onlyFlags returns the flags in an argument of type int. It fails the call with EINVAL if there
// are others than the known ones.
func onlyFlags(flags, known uint64) uint64 {
	Require(uint64(uint32(flags))&^known == 0, unix.EINVAL)
	return flags & known
}

func (p *Process) epollCtl(a Args) int64 {
	epollFD, operation, target, eventAt := a[0], int32(a[1]), a[2], a[3]
	fd, f := int32(target), p.openFileOf(target)
	Require(f.object != nil || f.description.CanWait(), unix.EPERM)
	ep := ObjectAt[*epoll](p, epollFD)
	Require(f != p.openFileOf(epollFD), unix.EINVAL)
	i := slices.IndexFunc(ep.entries, func(e *epollEntry) bool { return e.fd == fd && e.file == f })
	switch operation {
	case unix.EPOLL_CTL_ADD:
		event := Load[unix.EpollEvent](p, eventAt)
		// All waiters wake up, which EPOLLEXCLUSIVE allows.
		const withExclusive = unix.EPOLLEXCLUSIVE | unix.EPOLLIN | unix.EPOLLOUT |
			unix.EPOLLERR | unix.EPOLLHUP | unix.EPOLLET | unix.EPOLLWAKEUP
		Require(event.Events&unix.EPOLLEXCLUSIVE == 0 || event.Events&^withExclusive == 0, unix.EINVAL)
		Require(i < 0, unix.EEXIST)
		Require(!f.containsEpoll(ep), unix.ELOOP)
		ep.entries = append(ep.entries, &epollEntry{fd: fd, file: f, event: event})
	case unix.EPOLL_CTL_MOD:
		event := Load[unix.EpollEvent](p, eventAt)
		Require(i >= 0, unix.ENOENT)
		Require((event.Events|ep.entries[i].event.Events)&unix.EPOLLEXCLUSIVE == 0, unix.EINVAL)
		ep.entries[i] = &epollEntry{fd: fd, file: f, event: event}
	case unix.EPOLL_CTL_DEL:
		Require(i >= 0, unix.ENOENT)
		ep.entries = slices.Delete(ep.entries, i, i+1)
	default:
		return Status(unix.EINVAL)
	}
	p.WakeHolders(p.file(epollFD))
	return 0
}

func (p *Process) epollPwait(a Args) int64 {
	milliseconds := int64(int32(a[3]))
	timeout := max(milliseconds*1e6, NoTimeout) // any negative value means no timeout
	return p.epollWithin(a, timeout)
}

func (p *Process) epollPwait2(a Args) int64 {
	timeout := a[3]
	return p.epollWithin(a, p.ReadTimeout(timeout))
}

// epollWithin is epoll_pwait with a timeout in nanoseconds.
func (p *Process) epollWithin(a Args, timeout int64) int64 {
	fd, out, limit, mask := a[0], a[1], int(int32(a[2])), a[4]
	Require(limit > 0, unix.EINVAL)
	p.useSignalMask(mask)
	events := ObjectAt[*epoll](p, fd).collect(p, limit)
	if len(events) == 0 {
		p.blockOnFile(fd, machine.Readable, timeout)
		return 0
	}
	p.Poke(out, BytesOfAll(events))
	return int64(len(events))
}
