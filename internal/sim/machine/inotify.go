package machine

import "path"

// This file supports inotify. A disk keeps a log of what processes do with watched files and
// directories. The engine, which handles a program's system calls, turns that log into events.

// Change is a kind of Notice, with its bit in inotify(7).
type Change uint32

// The changes.
const (
	Accessed       Change = 0x1
	Modified       Change = 0x2
	NewAttributes  Change = 0x4
	ClosedWritable Change = 0x8
	ClosedReadOnly Change = 0x10
	FileOpened     Change = 0x20
	MovedFrom      Change = 0x40
	MovedTo        Change = 0x80
	Created        Change = 0x100
	Deleted        Change = 0x200
	DeletedItself  Change = 0x400
	MovedItself    Change = 0x800
	OfDirectory    Change = 0x4000_0000
)

// Notice says what has happened to a watched inode, or to a name in it.
type Notice struct {
	Inode  uint64
	Name   string
	Change Change
	Cookie uint32 // the same for both halves of a rename
}

// noticeLog has the latest notices. They never change, so copies of a disk share them.
type noticeLog struct {
	notices []Notice
	dropped int // the older ones
}

// Watch adds some changes of a file or directory to the log, from now on.
func (f *File) Watch(changes Change) { f.watched |= changes }

// Notices returns the log from a position on, and the position after it. complete is false if the
// log has overflowed, and has dropped some of the requested notices.
func (d *Disk) Notices(from int) (all []Notice, next int, complete bool) {
	return d.notices[max(0, from-d.dropped):], d.dropped + len(d.notices), from >= d.dropped
}

// Notify notes a change of a file, for its own watchers and those of its directory.
func (p *Process) Notify(f *File, c Change) {
	if f.parent != nil && f.parent.watched&c != 0 && f.links > 0 {
		p.notifyEntry(dirEntry{f.parent, path.Base(f.inode.Path())}, f.inode, c, 0)
	}
	p.notifyEntry(dirEntry{dir: f.inode}, f.inode, c, 0)
}

// notifyEntry logs a change of the inode n for the watchers of at.dir. at is the entry that names
// n, or named it. For the watchers of n itself, at.dir is n, and the name is empty.
func (p *Process) notifyEntry(at dirEntry, n *inode, c Change, cookie uint32) {
	if at.dir.watched&c == 0 {
		return
	}
	if n.kind == directory && c != DeletedItself && c != MovedItself {
		c |= OfDirectory
	}
	notice := Notice{at.dir.uniqueNumber(), at.name, c, cookie}
	n.disk.addNotice(notice)
	for _, ip := range n.disk.mounters {
		p.world.machines[ip].Disk.addNotice(notice)
	}
	for _, q := range p.Machine.processesNear(n) {
		q.scheduleResume()
	}
}

func (l *noticeLog) addNotice(n Notice) {
	const kept = 16384 // fs.inotify.max_queued_events
	if l.notices = append(l.notices, n); len(l.notices) > kept {
		l.notices, l.dropped = l.notices[1:], l.dropped+1
	}
}

func (p *Process) notifyMove(n *inode, from, to dirEntry) {
	cookie := uint32(n.disk.dropped+len(n.disk.notices)+1) ^ uint32(n.Volume())<<24
	p.notifyEntry(from, n, MovedFrom, cookie)
	p.notifyEntry(to, n, MovedTo, cookie)
	p.notifyEntry(dirEntry{dir: n}, n, MovedItself, 0)
}

// notifyUnlinked is called when an inode has lost a name.
func (p *Process) notifyUnlinked(n *inode) {
	if n.kind != directory {
		p.notifyEntry(dirEntry{dir: n}, n, NewAttributes, 0)
	}
	p.notifyIfGone(n)
}

func (p *Process) notifyIfGone(n *inode) {
	if n.links+n.users == 0 {
		p.notifyEntry(dirEntry{dir: n}, n, DeletedItself, 0)
	}
}

// notifyClosed is called when an open file has lost a holder.
func (p *Process) notifyClosed(f *File) {
	switch {
	case f.holders > 0 || f.Flags&PathOnly != 0:
	case f.Flags&Write != 0:
		p.Notify(f, ClosedWritable)
	default:
		p.Notify(f, ClosedReadOnly)
	}
	p.notifyIfGone(f.inode)
}
