//go:build linux && amd64

package native

import (
	"path"

	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/sim/machine"
)

// here is AT_FDCWD as an argument.
const here = 1<<64 + unix.AT_FDCWD

// pathCalls has the calls with a path. C also uses the old forms without a directory.
var pathCalls = table{
	unix.SYS_OPENAT:     supported((*instance).openat),
	unix.SYS_NEWFSTATAT: supported((*instance).fstatat),
	unix.SYS_FACCESSAT:  supported((*instance).faccessat),
	unix.SYS_FACCESSAT2: supported((*instance).faccessat),
	unix.SYS_FCHOWNAT:   supported((*instance).faccessat), // there is only one user
	unix.SYS_FCHMODAT:   supported((*instance).fchmodat),
	unix.SYS_FCHMODAT2:  supported((*instance).fchmodat),
	unix.SYS_UTIMENSAT:  supported((*instance).utimensat),
	unix.SYS_MKDIRAT:    supported((*instance).mkdirat),
	unix.SYS_UNLINKAT:   supported((*instance).unlinkat),
	unix.SYS_RENAMEAT:   supported((*instance).renameat),
	unix.SYS_RENAMEAT2:  supported((*instance).renameat2),
	unix.SYS_LINKAT:     supported((*instance).linkat),
	unix.SYS_SYMLINKAT:  supported((*instance).symlinkat),
	unix.SYS_READLINKAT: supported((*instance).readlinkat),
	unix.SYS_TRUNCATE:   supported((*instance).truncate),
	unix.SYS_CHDIR:      supported((*instance).chdir),
	unix.SYS_GETCWD:     supported((*instance).getcwd),
	unix.SYS_UMASK:      supported((*instance).setUmask),
	unix.SYS_STATFS:     supported(func(p *instance, a args) int64 { p.find(here, a[0], 0); return store(p, a[1], fileSystem) }),

	unix.SYS_OPEN:     supported(func(p *instance, a args) int64 { return p.openat(args{here, a[0], a[1], a[2]}) }),
	unix.SYS_STAT:     supported(func(p *instance, a args) int64 { return p.fstatat(args{here, a[0], a[1]}) }),
	unix.SYS_LSTAT:    supported(func(p *instance, a args) int64 { return p.fstatat(args{here, a[0], a[1], unix.AT_SYMLINK_NOFOLLOW}) }),
	unix.SYS_ACCESS:   supported(func(p *instance, a args) int64 { return p.faccessat(args{here, a[0]}) }),
	unix.SYS_CHMOD:    supported(func(p *instance, a args) int64 { return p.fchmodat(args{here, a[0], a[1]}) }),
	unix.SYS_MKDIR:    supported(func(p *instance, a args) int64 { return p.mkdirat(args{here, a[0], a[1]}) }),
	unix.SYS_UNLINK:   supported(func(p *instance, a args) int64 { return p.unlinkat(args{here, a[0]}) }),
	unix.SYS_RMDIR:    supported(func(p *instance, a args) int64 { return p.unlinkat(args{here, a[0], unix.AT_REMOVEDIR}) }),
	unix.SYS_RENAME:   supported(func(p *instance, a args) int64 { return p.renameat(args{here, a[0], here, a[1]}) }),
	unix.SYS_LINK:     supported(func(p *instance, a args) int64 { return p.linkat(args{here, a[0], here, a[1]}) }),
	unix.SYS_SYMLINK:  supported(func(p *instance, a args) int64 { return p.symlinkat(args{a[0], here, a[1]}) }),
	unix.SYS_READLINK: supported(func(p *instance, a args) int64 { return p.readlinkat(args{here, a[0], a[1], a[2]}) }),
}

func (p *instance) path(dir, name uint64) machine.Path { return p.pathOf(dir, p.text(name)) }

func (p *instance) pathOf(dir uint64, name string) machine.Path {
	require(name != "", unix.ENOENT)
	switch {
	case path.IsAbs(name):
		return machine.Path{Dir: machine.RootFD, Name: name}
	case int32(dir) == unix.AT_FDCWD:
		return machine.Path{Dir: machine.RootFD, Name: p.cwd + "/" + name}
	}
	return machine.Path{Dir: p.handle(dir), Name: name}
}

// find returns the file at a path. Without a name, that is dir itself.
func (p *instance) find(dir, name, flags uint64) *machine.File {
	if name == 0 || flags&unix.AT_EMPTY_PATH != 0 && p.text(name) == "" {
		return p.file(dir)
	}
	f, errno := p.Find(p.path(dir, name), flags&unix.AT_SYMLINK_NOFOLLOW == 0)
	check(errno)
	return f
}

var (
	accessModes = []machine.Flags{unix.O_RDONLY: machine.Read, machine.Write, machine.Read | machine.Write, 0}
	openFlags   = map[uint64]machine.Flags{
		unix.O_APPEND: machine.Append, unix.O_DSYNC: machine.Synced, unix.O_CREAT: machine.Create, unix.O_EXCL: machine.Exclusive,
		unix.O_TRUNC: machine.Truncate, unix.O_DIRECTORY: machine.Directory, unix.O_NOFOLLOW: machine.NoFollow,
	}
)

func flagsOf(linux uint64) machine.Flags {
	all := accessModes[linux&unix.O_ACCMODE]
	for bit, flag := range openFlags {
		if linux&bit != 0 {
			all |= flag
		}
	}
	return all
}

func (p *instance) openat(a args) int64 {
	flags, mode := a[2], a[3]
	if flags&unix.O_TRUNC != 0 {
		p.Flush()
	}
	handle, errno := p.Open(p.path(a[0], a[1]), flagsOf(flags), mode&^p.umask)
	if errno != 0 {
		return status(errno)
	}
	return p.add(0, handle, openFile{nonblock: flags&unix.O_NONBLOCK != 0})
}

func (p *instance) fstatat(a args) int64 {
	return store(p, a[2], linuxStat(p.find(a[0], a[1], a[3]).Stat()))
}

// faccessat only checks that the file exists, because permissions forbid nothing.
func (p *instance) faccessat(a args) int64 {
	p.find(a[0], a[1], 0)
	return 0
}

func (p *instance) fchmodat(a args) int64 { return status(p.find(a[0], a[1], 0).Chmod(a[2])) }
func (p *instance) mkdirat(a args) int64  { return status(p.Mkdir(p.path(a[0], a[1]), a[2]&^p.umask)) }
func (p *instance) linkat(a args) int64 {
	return status(p.Link(p.path(a[0], a[1]), p.path(a[2], a[3])))
}

func (p *instance) utimensat(a args) int64 {
	f, modified := p.find(a[0], a[1], a[3]), unix.Timespec{Nsec: unix.UTIME_NOW}
	if a[2] != 0 {
		modified = load[[2]unix.Timespec](p, a[2])[1]
	}
	switch modified.Nsec {
	case unix.UTIME_OMIT:
		return 0
	case unix.UTIME_NOW:
		return status(f.SetModified(p.Machine.WallClock()))
	}
	return status(f.SetModified(modified.Nano()))
}

func (p *instance) unlinkat(a args) int64 {
	return status(p.Remove(p.path(a[0], a[1]), a[2]&unix.AT_REMOVEDIR != 0))
}

func (p *instance) renameat(a args) int64 {
	return status(p.Rename(p.path(a[0], a[1]), p.path(a[2], a[3])))
}

func (p *instance) renameat2(a args) int64 {
	require(a[4] <= unix.RENAME_NOREPLACE, unix.EINVAL) // as on file systems without the other flags
	old, _ := p.Find(p.path(a[2], a[3]), false)
	require(a[4] == 0 || old == nil, unix.EEXIST)
	return p.renameat(a)
}

func (p *instance) symlinkat(a args) int64 {
	return status(p.Symlink(p.text(a[0]), p.path(a[1], a[2])))
}

func (p *instance) readlinkat(a args) int64 {
	link := p.path(a[0], a[1])
	target, errno := p.Readlink(link)
	if link.Name == "/proc/self/exe" {
		target, errno = path.Join("/", p.Args[0]), 0
	}
	target = target[:min(uint64(len(target)), a[3])]
	p.poke(a[2], []byte(target))
	return result(len(target), errno)
}

func (p *instance) truncate(a args) int64 {
	f := p.find(here, a[0], 0)
	require(f.Stat().Type != machine.TypeDir, unix.EISDIR)
	p.storeFile(shareOf(f))
	f.Flags = machine.Write
	return status(p.Resize(f, int64(a[1])))
}

func (p *instance) chdir(a args) int64 {
	require(p.find(here, a[0], 0).Stat().Type == machine.TypeDir, unix.ENOTDIR)
	p.cwd = path.Clean(p.path(here, a[0]).Name)
	return 0
}

func (p *instance) getcwd(a args) int64 {
	require(uint64(len(p.cwd)) < a[1], unix.ERANGE)
	p.poke(a[0], []byte(p.cwd+"\x00"))
	return int64(len(p.cwd) + 1)
}

func (p *instance) setUmask(a args) (old int64) {
	old, p.umask = int64(p.umask), a[0]&0o777
	return old
}
