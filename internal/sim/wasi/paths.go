package wasi

import "peerlab.example/peerlab/internal/sim/machine"

// pathFunctions has the functions of WASI preview 1 for paths. A string such as "iiI" gives the
// types of the parameters: i has 32 bits, and I has 64. Each function returns 0 or an errno, and
// writes other results to the address out in the memory of the guest, the simulated program.
var pathFunctions = map[string]hostFunction{
	"path_open":               {"iiiiiIIii", (*instance).pathOpen},
	"path_symlink":            {"iiiii", (*instance).pathSymlink},
	"path_link":               {"iiiiiii", onPath((*instance).pathLink)},
	"path_readlink":           {"iiiiii", (*instance).pathReadlink},
	"path_rename":             {"iiiiii", (*instance).pathRename},
	"path_unlink_file":        {"iii", (*instance).pathUnlinkFile},
	"path_remove_directory":   {"iii", (*instance).pathRemoveDirectory},
	"path_filestat_get":       {"iiiii", onPath((*instance).pathFilestatGet)},
	"path_filestat_set_times": {"iiiiIIi", onPath((*instance).pathFilestatSetTimes)},
}

// symlinkFollow is the flag of WASI that follows a link at the end of a path.
const symlinkFollow = 1

// path reads a path from the guest's memory. dir is the open directory where it begins.
func (p *instance) path(dir, name, size uint64) machine.Path {
	return machine.Path{Dir: int32(dir), Name: string(p.bytes(name, size))}
}

// onPath returns a host function whose first four parameters are a directory, lookup flags, and the
// address and size of a path. It finds that file, and passes it to do, with all parameters.
func onPath(do func(*instance, *machine.File, []uint64) uint64) func(*instance, []uint64) uint64 {
	return func(p *instance, arg []uint64) uint64 {
		path, lookup := p.path(arg[0], arg[2], arg[3]), arg[1]
		f, errno := p.Find(path, lookup&symlinkFollow != 0)
		if errno != 0 {
			return errnos[errno]
		}
		return do(p, f, arg)
	}
}

// pathOpen differs from WASI in one parameter: the guest passes the mode of a new file instead of
// the rights to inherit.
func (p *instance) pathOpen(arg []uint64) uint64 {
	path, lookup, mode, out := p.path(arg[0], arg[2], arg[3]), arg[1], arg[6], arg[8]
	oflags, baseRights, fdflags := arg[4], arg[5], arg[7]
	how := openFlags.decode(oflags) | rights.decode(baseRights) | fdFlags.decode(fdflags)
	if lookup&symlinkFollow == 0 {
		how |= machine.NoFollow
	}
	fd, errno := p.Open(path, how, mode)
	return p.put32(out, int(fd), errno)
}

func (p *instance) pathSymlink(arg []uint64) uint64 {
	target, path := string(p.bytes(arg[0], arg[1])), p.path(arg[2], arg[3], arg[4])
	return errnos[p.Symlink(target, path)]
}

func (p *instance) pathReadlink(arg []uint64) uint64 {
	path, buffer, out := p.path(arg[0], arg[1], arg[2]), p.bytes(arg[3], arg[4]), arg[5]
	f, errno := p.Find(path, false)
	if errno != 0 {
		return errnos[errno]
	}
	target, errno := f.Readlink()
	return p.put32(out, copy(buffer, target), errno)
}

func (p *instance) pathLink(f *machine.File, arg []uint64) uint64 {
	newPath := p.path(arg[4], arg[5], arg[6])
	return errnos[p.Link(f, newPath)]
}

func (p *instance) pathRename(arg []uint64) uint64 {
	oldPath, newPath := p.path(arg[0], arg[1], arg[2]), p.path(arg[3], arg[4], arg[5])
	return errnos[p.Rename(oldPath, newPath, machine.Replace)]
}

func (p *instance) pathUnlinkFile(arg []uint64) uint64 {
	path := p.path(arg[0], arg[1], arg[2])
	return errnos[p.Remove(path, false)]
}

func (p *instance) pathRemoveDirectory(arg []uint64) uint64 {
	path := p.path(arg[0], arg[1], arg[2])
	return errnos[p.Remove(path, true)]
}

func (p *instance) pathFilestatGet(f *machine.File, arg []uint64) uint64 {
	out := arg[4]
	return p.stat(f, out)
}

// pathFilestatSetTimes ignores its flags, because Go always gives both times.
func (p *instance) pathFilestatSetTimes(f *machine.File, arg []uint64) uint64 {
	accessed, modified := int64(arg[4]), int64(arg[5])
	return errnos[p.SetTimes(f, accessed, modified)]
}
