//go:build linux && amd64

package native

import (
	"path"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/sim/machine"
)

// here is AT_FDCWD as an argument.
const here = 1<<64 + unix.AT_FDCWD

// pathCalls has the calls with a path. C also uses the old forms without a directory.
var pathCalls = table{
	unix.SYS_OPENAT:     supported((*instance).openat),
	unix.SYS_MKDIRAT:    supported((*instance).mkdirat),
	unix.SYS_UNLINKAT:   supported((*instance).unlinkat),
	unix.SYS_RENAMEAT2:  partial((*instance).renameat, "no `RENAME_WHITEOUT`"),
	unix.SYS_LINKAT:     supported((*instance).linkat),
	unix.SYS_SYMLINKAT:  supported((*instance).symlinkat),
	unix.SYS_READLINKAT: supported((*instance).readlinkat),
	unix.SYS_TRUNCATE:   supported((*instance).truncate),
	unix.SYS_CHDIR:      supported((*instance).chdir),
	unix.SYS_GETCWD:     supported((*instance).getcwd),
	unix.SYS_UMASK:      supported((*instance).setUmask),

	unix.SYS_OPEN:     supported(inCwd((*instance).openat)),
	unix.SYS_MKDIR:    supported(inCwd((*instance).mkdirat)),
	unix.SYS_READLINK: supported(inCwd((*instance).readlinkat)),
	unix.SYS_UNLINK:   supported(inCwd(withFlags(2, 0, (*instance).unlinkat))),
	unix.SYS_RMDIR:    supported(inCwd(withFlags(2, unix.AT_REMOVEDIR, (*instance).unlinkat))),
	unix.SYS_RENAMEAT: supported(withFlags(4, 0, (*instance).renameat)),
	unix.SYS_RENAME:   supported(bothInCwd((*instance).renameat)),
	unix.SYS_LINK:     supported(bothInCwd((*instance).linkat)),
	unix.SYS_SYMLINK:  supported((*instance).symlink),
}

// inCwd returns the handler for the old form of a call, which lacks the directory before its path.
func inCwd(h handler) handler {
	return func(p *instance, a args) int64 { return h(p, args{here, a[0], a[1], a[2], a[3]}) }
}

// bothInCwd is like inCwd, for a call with two paths.
func bothInCwd(h handler) handler {
	return func(p *instance, a args) int64 {
		oldName, newName := a[0], a[1]
		return h(p, args{here, oldName, here, newName})
	}
}

// withFlags returns the handler for the old form of a call, which lacks the flags at an index.
func withFlags(index int, flags uint64, h handler) handler {
	return func(p *instance, a args) int64 {
		a[index] = flags
		return h(p, a)
	}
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

func (p *instance) isEmptyPath(name, flags uint64) bool {
	return flags&unix.AT_EMPTY_PATH != 0 && (name == 0 || p.text(name) == "")
}

// namesDescriptor reports whether a call with a path is about the descriptor dir itself.
func (p *instance) namesDescriptor(dir, name, flags uint64) bool {
	return int32(dir) != unix.AT_FDCWD && p.isEmptyPath(name, flags)
}

// find returns the file at a path, for a call whose flags say how to find it.
func (p *instance) find(dir, name, flags uint64) *machine.File {
	require(uint32(flags)&^(unix.AT_EMPTY_PATH|unix.AT_SYMLINK_NOFOLLOW) == 0, unix.EINVAL)
	if p.namesDescriptor(dir, name, flags) {
		return p.anyFile(dir)
	}
	text, follow := ".", flags&unix.AT_SYMLINK_NOFOLLOW == 0
	if !p.isEmptyPath(name, flags) {
		text = p.text(name)
	}
	if number, ok := strings.CutPrefix(text, "/proc/self/fd/"); ok && follow { // as for linking a file of O_TMPFILE
		if fd, err := strconv.ParseUint(number, 10, 31); err == nil {
			return p.anyFile(fd)
		}
	}
	f, errno := p.Find(p.pathOf(dir, text), follow)
	check(errno)
	return f
}

// The flags of open. The others have no effect on a machine, and Linux ignores unknown ones.
var (
	accessModes = []machine.Flags{unix.O_RDONLY: machine.Read, machine.Write, machine.Read | machine.Write, 0}
	openFlags   = map[uint64]machine.Flags{
		unix.O_APPEND: machine.Append, unix.O_DSYNC: machine.Synced, unix.O_DIRECT: machine.Direct,
		unix.O_CREAT: machine.Create, unix.O_EXCL: machine.Exclusive, unix.O_TRUNC: machine.Truncate,
		unix.O_DIRECTORY: machine.Directory, unix.O_NOFOLLOW: machine.NoFollow, unix.O_PATH: machine.PathOnly,
		unix.O_TMPFILE &^ unix.O_DIRECTORY: machine.Temporary, unix.O_SYNC &^ unix.O_DSYNC: machine.SyncedTimes,
	}
)

func flagsOf(linux uint64) machine.Flags {
	all := accessModes[linux&unix.O_ACCMODE]
	for bit, flag := range openFlags {
		if linux&bit != 0 {
			all |= flag
		}
	}
	if all&machine.PathOnly != 0 {
		return all & (machine.PathOnly | machine.Directory | machine.NoFollow)
	}
	return all
}

func (p *instance) openat(a args) int64 {
	dir, name, flags, mode := a[0], a[1], a[2], a[3]
	how := flagsOf(flags)
	require(how&machine.Create == 0 || how&machine.Directory == 0, unix.EINVAL)
	require(how&machine.Temporary == 0 || how&machine.Directory != 0 && how&machine.Write != 0, unix.EINVAL)
	p.needDescriptors(1)
	if how&machine.Truncate != 0 {
		p.Flush()
	}
	handle, errno := p.Open(p.path(dir, name), how, mode&^p.umask)
	if errno != 0 {
		return status(errno)
	}
	return p.noteCloseOnExec(p.add(0, handle, openFile{nonblock: flags&unix.O_NONBLOCK != 0}), flags)
}

func (p *instance) mkdirat(a args) int64 {
	dir, name, mode := a[0], a[1], a[2]
	return status(p.Mkdir(p.path(dir, name), mode&^p.umask))
}

func (p *instance) linkat(a args) int64 {
	oldDir, oldName, newDir, newName, flags := a[0], a[1], a[2], a[3], uint64(uint32(a[4]))
	require(flags&^(unix.AT_EMPTY_PATH|unix.AT_SYMLINK_FOLLOW) == 0, unix.EINVAL)
	lookup := flags & unix.AT_EMPTY_PATH
	if flags&unix.AT_SYMLINK_FOLLOW == 0 {
		lookup |= unix.AT_SYMLINK_NOFOLLOW
	}
	return status(p.Link(p.find(oldDir, oldName, lookup), p.path(newDir, newName)))
}

func (p *instance) unlinkat(a args) int64 {
	dir, name, flags := a[0], a[1], uint32(a[2])
	require(flags&^unix.AT_REMOVEDIR == 0, unix.EINVAL)
	return status(p.Remove(p.path(dir, name), flags != 0))
}

var renameModes = map[uint32]machine.RenameMode{
	0: machine.Replace, unix.RENAME_NOREPLACE: machine.NoReplace, unix.RENAME_EXCHANGE: machine.Exchange,
}

func (p *instance) renameat(a args) int64 {
	oldDir, oldName, newDir, newName, flags := a[0], a[1], a[2], a[3], uint32(a[4])
	if other := flags &^ (unix.RENAME_NOREPLACE | unix.RENAME_EXCHANGE); other != 0 {
		return p.lacks(renameFlagNames.ofBits(uint64(other)), unix.EINVAL)
	}
	how, ok := renameModes[flags]
	require(ok, unix.EINVAL)
	return status(p.Rename(p.path(oldDir, oldName), p.path(newDir, newName), how))
}

func (p *instance) symlink(a args) int64 {
	target, name := a[0], a[1]
	return p.symlinkat(args{target, here, name})
}

func (p *instance) symlinkat(a args) int64 {
	target, dir, name := p.text(a[0]), a[1], a[2]
	require(target != "", unix.ENOENT)
	return status(p.Symlink(target, p.path(dir, name)))
}

func (p *instance) readlinkat(a args) int64 {
	dir, name, out, room := a[0], a[1], a[2], int(int32(a[3]))
	require(room > 0, unix.EINVAL)
	target := path.Join("/", p.Args[0])
	if p.text(name) != "/proc/self/exe" {
		var errno machine.Errno
		target, errno = p.find(dir, name, unix.AT_SYMLINK_NOFOLLOW).Readlink()
		check(errno)
	}
	target = target[:min(len(target), room)]
	p.poke(out, []byte(target))
	return int64(len(target))
}

func (p *instance) truncate(a args) int64 {
	name, size := a[0], int64(a[1])
	f := *p.find(here, name, 0)
	require(f.Stat().Type != machine.TypeDir, unix.EISDIR)
	p.storeFile(&f)
	f.Flags = machine.Write
	return status(p.Resize(&f, size))
}

func (p *instance) chdir(a args) int64 {
	name := a[0]
	require(p.find(here, name, 0).Stat().Type == machine.TypeDir, unix.ENOTDIR)
	p.cwd = path.Clean(p.path(here, name).Name)
	return 0
}

func (p *instance) getcwd(a args) int64 {
	out, room := a[0], a[1]
	require(uint64(len(p.cwd)) < room, unix.ERANGE)
	p.poke(out, []byte(p.cwd+"\x00"))
	return int64(len(p.cwd) + 1)
}

func (p *instance) setUmask(a args) (old int64) {
	mask := a[0]
	old, p.umask = int64(p.umask), mask&0o777
	return old
}
