package wasi

import (
	"fmt"

	"peerlab.example/peerlab/internal/sim/machine"
)

// unixFunctions has the Unix system calls that WASI lacks. A guest, a simulated program, calls them
// from its modified packages syscall and os/signal. A string such as "iiII" gives the types of the
// parameters: i has 32 bits, and I has 64.
var unixFunctions = map[string]hostFunction{
	"mkdir":       {"iiii", (*instance).mkdir},
	"make_socket": {"iiii", (*instance).makeSocket},
	"allocate":    {"iiII", onFile((*instance).allocate)},
	"statfs":      {"iiiii", onPath((*instance).statfs)},
	"fstatfs":     {"ii", onFile((*instance).fstatfs)},
	"chmod":       {"iiiii", onPath((*instance).chmod)},
	"fchmod":      {"ii", onFile((*instance).fchmod)},
	"lock":        {"iii", onFile((*instance).lock)},
	"find_lock":   {"iiii", onFile((*instance).findLock)},
	"pipe":        {"i", (*instance).pipe},
	"mmap":        {"iiiII", onFile((*instance).mmap)},
	"munmap":      {"i", (*instance).munmap},
	"signal":      {"", (*instance).nextSignal},
	"want":        {"ii", (*instance).wantSignal},
	"pid":         {"", (*instance).pid},
	"kill":        {"ii", (*instance).kill},
	"lacks":       {"iiii", (*instance).lacks},
}

// lacks reports that the guest has asked for a feature that simulated machines do not support.
func (p *instance) lacks(arg []uint64) uint64 {
	call, errno := p.bytes(arg[0], arg[1]), p.bytes(arg[2], arg[3])
	p.Lacks(machine.Feature{Call: string(call), Errno: string(errno)})
	return 0
}

func (p *instance) mkdir(arg []uint64) uint64 {
	path, mode := p.path(arg[0], arg[1], arg[2]), arg[3]
	return errnos[p.Mkdir(path, mode)]
}

func (p *instance) makeSocket(arg []uint64) uint64 {
	path, mode := p.path(arg[0], arg[1], arg[2]), arg[3]
	return errnos[p.MakeSocket(path, mode)]
}

func (p *instance) allocate(f *machine.File, arg []uint64) uint64 {
	mode, offset, length := uint64(uint32(arg[1])), int64(arg[2]), int64(arg[3])
	return errnos[p.Allocate(f, mode, offset, length)]
}

func (p *instance) statfs(f *machine.File, arg []uint64) uint64 {
	out := arg[4] // onPath has used the first four
	return p.fileSystem(f, out)
}

func (p *instance) fstatfs(f *machine.File, arg []uint64) uint64 {
	out := arg[1]
	return p.fileSystem(f, out)
}

// fileSystem fills a syscall.Statfs_t.
func (p *instance) fileSystem(f *machine.File, out uint64) uint64 {
	fs := f.FileSystem()
	available, inodes := fs.FreeBlocks, fs.Blocks
	return p.put(out, fs.Blocks, fs.FreeBlocks, available, inodes, fs.FreeInodes,
		machine.PageSize, machine.PageSize, machine.MaxNameLength, fs.Flags)
}

func (p *instance) chmod(f *machine.File, arg []uint64) uint64 {
	mode := arg[4] // onPath has used the first four
	return errnos[p.Chmod(f, mode)]
}

func (p *instance) fchmod(f *machine.File, arg []uint64) uint64 {
	mode := arg[1]
	return errnos[p.Chmod(f, mode)]
}

func (p *instance) lock(f *machine.File, arg []uint64) uint64 {
	family, lockType := arg[1], arg[2] // the family tells the locks of flock from those of fcntl
	return errnos[p.Lock(f, machine.WholeFile(family, lockType))]
}

func (p *instance) findLock(f *machine.File, arg []uint64) uint64 {
	family, lockType, out := arg[1], arg[2], arg[3]
	found, pid, errno := p.FindLock(f, machine.WholeFile(family, lockType))
	p.put(out, found.Type, uint64(pid))
	return errnos[errno]
}

func (p *instance) pipe(arg []uint64) uint64 {
	out := arg[0]
	r, w := p.Pipe()
	return p.put(out, uint64(r), uint64(w))
}

// mmap begins a mapping. The guest allocates the memory itself, and passes its address and size.
// requested is the size that the program has asked for, which may be larger: etcd maps 10 GiB, but
// a guest has only 4 GiB.
func (p *instance) mmap(f *machine.File, arg []uint64) uint64 {
	at, size, requested, offset := arg[1], int64(arg[2]), int64(arg[3]), int64(arg[4])
	errno := f.CheckMap()
	if errno == 0 {
		p.requestedSizes[at] = requested
		p.Map(machine.Mapping{File: f, At: at, Offset: offset, Size: size})
	}
	return errnos[errno]
}

func (p *instance) munmap(arg []uint64) uint64 {
	at := arg[0]
	delete(p.requestedSizes, at)
	p.Unmap(at)
	return 0
}

// refreshMappings copies the changes of files to their mappings. It fails if a file has outgrown its memory.
func (p *instance) refreshMappings() error {
	for _, m := range p.Mappings() {
		size := m.File.Stat().Size
		outgrown := size-m.Offset > m.Size
		if outgrown && p.requestedSizes[m.At] > m.Size {
			return fmt.Errorf("a mapped file has grown to %d MiB, for which the simulation has no room; "+
				"let the program map less at a time, or use --fast on Linux", size>>20)
		}
		m.Show(func(at int64, block string) {
			page := p.bytes(m.At+uint64(at), uint64(min(machine.PageSize, m.Size-at)))
			n := copy(page, block)
			clear(page[n:])
		})
	}
	return nil
}

// Flush does nothing, because a guest cannot map a file for writing.
func (*instance) Flush() {}

// These are the directions of rotateSignal.
const toLinux, toWASI = 1, -1

// rotateSignal converts the number of a signal between wasip1 and Linux. wasip1 lacks the signal 16
// of Linux, so the next 15 have lower numbers. For example, 17 on Linux is 16 in wasip1, and 16 on
// Linux wraps around to 31.
func rotateSignal(s, by int32) int32 {
	if s < 16 || s >= 32 {
		return s
	}
	return 16 + (s+by)%16
}

func (p *instance) pid([]uint64) uint64 { return uint64(p.PID()) }
func (p *instance) nextSignal([]uint64) uint64 {
	return uint64(rotateSignal(p.NextSignal().Number, toWASI))
}

// wantSignal notes what the program does with a signal. how is 0 for the default, 1 to receive it,
// and 2 to ignore it.
func (p *instance) wantSignal(arg []uint64) uint64 {
	signal, how := int32(arg[0]), int32(arg[1])
	p.WantSignal(rotateSignal(signal, toLinux), how)
	return 0
}

// kill returns an exit code if the signal ends the sender. The guest then exits with it.
func (p *instance) kill(arg []uint64) uint64 {
	pid, signal := int32(arg[0]), rotateSignal(int32(arg[1]), toLinux)
	fatal, errno := p.SendSignal(pid, signal)
	if fatal {
		return uint64(machine.KilledBy(signal))
	}
	return errnos[errno]
}
