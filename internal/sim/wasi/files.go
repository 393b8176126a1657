package wasi

import (
	"encoding/binary"
	"io"

	"peerlab.example/peerlab/internal/sim/machine"
)

// This file implements WASI's calls for open files on a simulated machine. In the table, a string
// such as "iIii" gives the types of a function's parameters: i has 32 bits, and I has 64. Each
// function gets them as arg, and returns 0 or an errno. It writes other results to the program's
// memory, at the address out.

// fileFunctions has the functions of WASI preview 1 for open files that Go uses.
var fileFunctions = map[string]hostFunction{
	"fd_read":              {"iiii", transfer((*machine.Process).Read, false)},
	"fd_write":             {"iiii", transfer((*machine.Process).Write, false)},
	"fd_pread":             {"iiiIi", transfer((*machine.Process).Read, true)},
	"fd_pwrite":            {"iiiIi", transfer((*machine.Process).Write, true)},
	"fd_seek":              {"iIii", onFile((*instance).fdSeek)},
	"fd_datasync":          {"i", onFile((*instance).fdDatasync)},
	"fd_sync":              {"i", onFile((*instance).fdSync)},
	"fd_close":             {"i", (*instance).fdClose},
	"fd_readdir":           {"iiiIi", onFile((*instance).fdReaddir)},
	"fd_fdstat_get":        {"ii", onFile((*instance).fdFdstatGet)},
	"fd_fdstat_set_flags":  {"ii", onFile((*instance).fdFdstatSetFlags)},
	"fd_filestat_get":      {"ii", onFile((*instance).fdFilestatGet)},
	"fd_filestat_set_size": {"iI", onFile((*instance).fdFilestatSetSize)},
	"fd_prestat_get":       {"ii", (*instance).fdPrestatGet},
	"fd_prestat_dir_name":  {"iii", (*instance).fdPrestatDirName},
}

// flagBits has the meaning of each bit in a set of WASI's flags.
type flagBits []machine.Flags

var (
	rights    = flagBits{1: machine.Read, 6: machine.Write} // FD_READ, FD_WRITE
	fdFlags   = flagBits{0: machine.Append, 1: machine.Synced, 2: machine.Nonblock, 4: machine.Synced | machine.SyncedTimes}
	openFlags = flagBits{machine.Create, machine.Directory, machine.Exclusive, machine.Truncate}
)

func (bits flagBits) decode(set uint64) (flags machine.Flags) {
	for i, flag := range bits {
		if set&(1<<i) != 0 {
			flags |= flag
		}
	}
	return flags
}

func (bits flagBits) encode(flags machine.Flags) (set uint64) {
	for i, flag := range bits {
		if flag != 0 && flags&flag == flag {
			set |= 1 << i
		}
	}
	return set
}

var fileTypes = map[uint64]uint64{
	machine.TypeDevice: 2, machine.TypeDir: 3, machine.TypeRegular: 4, machine.TypeSocket: 6, machine.TypeSymlink: 7,
}

// onFile returns a host function whose first parameter is the number of a file. It passes that file
// to do, with all parameters.
func onFile(do func(*instance, *machine.File, []uint64) uint64) func(*instance, []uint64) uint64 {
	return func(p *instance, arg []uint64) uint64 {
		if f := p.File(int32(arg[0])); f != nil {
			return do(p, f, arg)
		}
		return errnos[machine.EBADF]
	}
}

type readOrWrite func(*machine.Process, *machine.File, []byte, *int64) (int, machine.Errno)

// transfer returns a host function that reads or writes the first buffer of a list. Go passes only one.
func transfer(do readOrWrite, hasOffset bool) func(*instance, []uint64) uint64 {
	return onFile(func(p *instance, f *machine.File, arg []uint64) uint64 {
		list, out := memoryView(p.bytes(arg[1], 8)), arg[3]
		var offset *int64
		if hasOffset {
			offset, out = new(int64(arg[3])), arg[4]
		}
		n, errno := do(p.Process, f, p.bytes(uint64(list.u32(0)), uint64(list.u32(4))), offset)
		return p.put32(out, n, errno)
	})
}

func (p *instance) fdSync(f *machine.File, _ []uint64) uint64 { return errnos[p.Sync(f)] }

func (p *instance) fdDatasync(f *machine.File, _ []uint64) uint64 {
	return errnos[p.SyncData(f, 0, machine.MaxFileSize)]
}

func (p *instance) fdClose(arg []uint64) uint64 {
	fd := int32(arg[0])
	return errnos[p.Process.Close(fd)]
}

// pendingSync and syncRange finish a write with O_SYNC. The program asks for the range that it has
// just written, waits as long as a sync takes, and then syncs that range. They are not part of
// WASI; see runtimeFunctions.
func (p *instance) pendingSync(f *machine.File, arg []uint64) uint64 {
	out := arg[1]
	from, to := f.TakePendingSync()
	return p.put(out, uint64(from), uint64(to))
}

func (p *instance) syncRange(f *machine.File, arg []uint64) uint64 {
	from, to := int64(arg[1]), int64(arg[2])
	return errnos[p.SyncWritten(f, from, to)]
}

func (p *instance) fdSeek(f *machine.File, arg []uint64) uint64 {
	offset, whence, out := int64(arg[1]), arg[2], arg[3]
	at, errno := f.SetOffset(offset, whence)
	p.put(out, uint64(at))
	return errnos[errno]
}

// fdReaddir writes the entries of a directory until the buffer is full. The last entry may be cut off.
// The program then calls again, with the number of the last complete entry.
func (p *instance) fdReaddir(f *machine.File, arg []uint64) uint64 {
	buffer, size, first, out := arg[1], arg[2], int64(arg[3]), arg[4]
	if f.Stat().Type == machine.TypeDir {
		f.SetOffset(first, io.SeekStart)
	}
	var list []byte
	errno := p.ReadDir(f, func(name string, s machine.Stat, next int64) bool {
		// A dirent has the next cookie, the inode, the length of the name (32 bits), and the type.
		for _, v := range []uint64{uint64(next), s.Inode, uint64(len(name)) | fileTypes[s.Type]<<32} {
			list = binary.LittleEndian.AppendUint64(list, v)
		}
		list = append(list, name...)
		return len(list) < int(size)
	})
	return p.put32(out, copy(p.bytes(buffer, size), list), errno)
}

func (p *instance) fdFdstatGet(f *machine.File, arg []uint64) uint64 {
	out := arg[1]
	// An fdstat has the type, the flags at byte 2, the rights, and the rights that are inherited.
	return p.put(out, fileTypes[f.Stat().Type]|fdFlags.encode(f.Flags)<<16, rights.encode(f.Flags), rights.encode(f.Flags))
}

func (*instance) fdFdstatSetFlags(f *machine.File, arg []uint64) uint64 {
	flags := fdFlags.decode(arg[1])
	f.Flags = f.Flags&(machine.Read|machine.Write) | flags
	return 0
}

func (p *instance) fdFilestatGet(f *machine.File, arg []uint64) uint64 {
	out := arg[1]
	return p.stat(f, out)
}

func (p *instance) fdFilestatSetSize(f *machine.File, arg []uint64) uint64 {
	size := int64(arg[1])
	return errnos[p.Resize(f, size)]
}

// fdPrestatGet and fdPrestatDirName describe the preopened directories to a starting program. There
// is only one, the root.
func (p *instance) fdPrestatGet(arg []uint64) uint64 {
	fd, out := arg[0], arg[1]
	if fd != machine.RootFD {
		return errnos[machine.EBADF]
	}
	return p.put(out, uint64(len("/"))<<32) // a prestat: the tag 0 for a directory, and its name's length
}

func (p *instance) fdPrestatDirName(arg []uint64) uint64 {
	buffer, size := arg[1], arg[2]
	copy(p.bytes(buffer, size), "/")
	return 0
}

// stat fills a syscall.Stat_t, which has the mode, the owner and the blocks after the fields of WASI.
func (p *instance) stat(f *machine.File, out uint64) uint64 {
	s := f.Stat()
	accessed, modified, owner := uint64(s.Accessed), uint64(s.Modified), uint64(s.User)|uint64(s.Group)<<32
	const device = 0
	changed := uint64(s.Changed)
	return p.put(out, device, s.Inode, fileTypes[s.Type], s.Links, uint64(s.Size), accessed, modified, changed,
		s.Type|s.Mode, owner, uint64(s.Sectors))
}
