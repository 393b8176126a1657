package machine

// modeFunctions has the host functions of overlay/syscall/machine_modes.go. WASI has no modes.
var modeFunctions = map[string]function{
	"mkdir":  {"iiii", (*Process).mkdir},
	"chmod":  {"iiiii", onPath((*Process).chmod)},
	"fchmod": {"ii", onFile((*Process).fchmod)},
}

func (p *Process) mkdir(arg []uint64) uint64 {
	dir, path, size, mode := arg[0], arg[1], arg[2], arg[3]
	_, errno := p.create(p.lookUp(dir, path, size, false), folder, mode)
	return errno
}

func (*Process) chmod(n *inode, arg []uint64) uint64 {
	mode := arg[4]
	return n.chmod(mode)
}

func (*Process) fchmod(f *file, arg []uint64) uint64 {
	mode := arg[1]
	return f.chmod(mode)
}

func (n *inode) chmod(mode uint64) uint64 {
	errno := n.fails(ReadOnly)
	if errno == 0 {
		n.mode = mode & modeBits
	}
	return errno
}
