//go:build linux && amd64

package native

import (
	"maps"
	"slices"

	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/sim/machine"
)

var inotifyCalls = Table{
	unix.SYS_INOTIFY_INIT:      Supported(withFlags(0, noFlags, (*Process).inotifyInit)),
	unix.SYS_INOTIFY_INIT1:     Supported((*Process).inotifyInit),
	unix.SYS_INOTIFY_ADD_WATCH: Partial((*Process).addWatch, "only changes by programs"),
	unix.SYS_INOTIFY_RM_WATCH:  Supported((*Process).removeWatch),
}

// inotify is the state behind an inotify descriptor of a simulated program. The simulated disk
// keeps a log of changes to watched files, machine.Disk.Notices. An inotify turns the new entries
// of that log into events whenever it is used.
type inotify struct {
	watches  map[uint64]inotifyWatch // by inode
	lastID   int32
	position int      // the first entry of that log that it has not seen
	queue    []string // encoded struct inotify_event, each with its name
	arrivals uint32   // how many events it has queued in all; for EPOLLET
}

type inotifyWatch struct {
	id   int32
	mask uint32
}

func (p *Process) inotifyInit(a Args) int64 {
	flags := onlyFlags(a[0], unix.IN_CLOEXEC|unix.IN_NONBLOCK)
	_, position, _ := p.Machine.Disk.Notices(0)
	return p.OpenObject(&inotify{watches: map[uint64]inotifyWatch{}, position: position}, flags)
}

func (p *Process) addWatch(a Args) int64 {
	fd, name, mask := a[0], a[1], uint32(a[2])
	in := ObjectAt[*inotify](p, fd)
	Require(mask != 0, unix.EINVAL)
	var lookup uint64
	if mask&unix.IN_DONT_FOLLOW != 0 {
		lookup = unix.AT_SYMLINK_NOFOLLOW
	}
	f := p.lookupFile(atFDCWD, name, lookup)
	Require(mask&unix.IN_ONLYDIR == 0 || f.Stat().Type == machine.TypeDir, unix.ENOTDIR)
	in.catchUp(p)
	w, exists := in.watches[f.Stat().Inode]
	Require(!exists || mask&unix.IN_MASK_CREATE == 0, unix.EEXIST)
	if !exists {
		in.lastID++
		w.id = in.lastID
	}
	if mask&unix.IN_MASK_ADD != 0 {
		mask |= w.mask
	}
	in.watches[f.Stat().Inode] = inotifyWatch{w.id, mask}
	f.Watch(machine.Change(mask) | machine.DeletedItself)
	return int64(w.id)
}

func (p *Process) removeWatch(a Args) int64 {
	fd, id := a[0], int32(a[1])
	in := ObjectAt[*inotify](p, fd)
	in.catchUp(p)
	for inode, w := range in.watches {
		if w.id == id {
			in.forget(inode)
			return 0
		}
	}
	return Status(unix.EINVAL)
}

// forget removes a watch, and queues IN_IGNORED for it.
func (in *inotify) forget(inode uint64) {
	in.add(unix.InotifyEvent{Wd: in.watches[inode].id, Mask: unix.IN_IGNORED}, "")
	delete(in.watches, inode)
}

// add queues an event, unless it is the same as the latest one.
func (in *inotify) add(e unix.InotifyEvent, name string) {
	const most = 16384 // fs.inotify.max_queued_events
	if len(in.queue) >= most {
		e, name = unix.InotifyEvent{Wd: -1, Mask: unix.IN_Q_OVERFLOW}, ""
	}
	if name != "" { // at least one zero byte pads the name to a multiple of the struct's size
		e.Len = uint32(len(name)/unix.SizeofInotifyEvent+1) * unix.SizeofInotifyEvent
	}
	padding := make([]byte, int(e.Len)-len(name))
	event := string(encode(e)) + name + string(padding)
	if len(in.queue) == 0 || in.queue[len(in.queue)-1] != event {
		in.queue = append(in.queue, event)
		in.arrivals++
	}
}

// catchUp queues the events for the changes of the disk since its last call.
func (in *inotify) catchUp(p *Process) {
	notices, next, complete := p.Machine.Disk.Notices(in.position)
	in.position = next
	if !complete { // the log has dropped entries
		in.add(unix.InotifyEvent{Wd: -1, Mask: unix.IN_Q_OVERFLOW}, "")
	}
	for _, n := range notices {
		w, isWatched := in.watches[n.Inode]
		isWanted := w.mask&uint32(n.Change)&unix.IN_ALL_EVENTS != 0
		if isWanted {
			in.add(unix.InotifyEvent{Wd: w.id, Mask: uint32(n.Change), Cookie: n.Cookie}, n.Name)
		}
		wasDeleted := isWatched && n.Change == machine.DeletedItself
		firedOnce := isWanted && w.mask&unix.IN_ONESHOT != 0
		if wasDeleted || firedOnce {
			in.forget(n.Inode)
		}
	}
}

func (in *inotify) Events(p *Process) machine.Events {
	in.catchUp(p)
	if len(in.queue) == 0 {
		return 0
	}
	return machine.Readable
}

func (in *inotify) Read(p *Process, b []byte) (n int, errno machine.Errno) {
	if in.Events(p) == 0 {
		return 0, machine.EAGAIN
	}
	for ; len(in.queue) > 0 && n+len(in.queue[0]) <= len(b); in.queue = in.queue[1:] {
		n += copy(b[n:], in.queue[0])
	}
	if n == 0 {
		return 0, machine.EINVAL
	}
	return n, 0
}

// unread returns the bytes of all events.
func (in *inotify) unread(p *Process) (n int) {
	in.catchUp(p)
	for _, event := range in.queue {
		n += len(event)
	}
	return n
}

func (*inotify) Write(*Process, []byte) (int, machine.Errno) { return 0, machine.EBADF }
func (in *inotify) edges() machine.Edges                     { return machine.Edges{Arrivals: in.arrivals} }

func (in *inotify) clone(map[*openFile]*openFile) Object {
	c := *in
	c.watches, c.queue = maps.Clone(in.watches), slices.Clone(in.queue)
	return &c
}
