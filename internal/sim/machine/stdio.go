package machine

import "net/netip"

// plugStdio makes the standard input and output of a program a connection to Command.Stdio. The
// program waits for it as for any other connection.
func (p *Process) plugStdio() {
	s := &socket{machine: p.Machine, local: netip.AddrPortFrom(p.Machine.addr, 1), remote: p.Stdio}
	p.open(s)
	p.stdio = s.fd
	for _, f := range p.files[:2] {
		f.flags |= flagNonblock
	}
	s.connect()
}

// openInput makes the standard input of a program a pipe to which nobody writes.
func (p *Process) openInput() {
	n := p.Machine.Disk.newInode(pipe, 0o600)
	p.files[0] = &file{inode: n, rights: rightRead, flags: flagNonblock}
	p.openFile(&file{inode: n, rights: rightWrite}) // the program does not know this end
}

// stdioOf returns the socket behind a terminal, or nil. Standard error has none.
func (p *Process) stdioOf(f *file) *socket {
	if f.kind != terminal || f.stderr {
		return nil
	}
	return p.sockets[p.stdio]
}

// result splits the result of socket.read or socket.write into a size and an error.
func result(n uint64) (int, uint64) {
	if code := int32(n); code < 0 {
		return 0, uint64(-code)
	}
	return int(n), 0
}
