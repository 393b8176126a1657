package machine

import "net/netip"

// connectStdio turns the standard input and output of a program into a TCP connection to the
// listener at Command.Stdio. Both become non-blocking, so the program waits for them in its poller,
// as for any other connection.
func (p *Process) connectStdio() {
	s := &Socket{machine: p.Machine, local: netip.AddrPortFrom(p.Machine.addr, 1), remote: p.Stdio}
	p.stdio = p.open(s)
	for _, f := range p.files[:2] {
		f.Flags |= Nonblock
	}
	s.connect()
}

// openInput makes the standard input of a program a pipe to which nobody writes, so that a read
// waits forever.
func (p *Process) openInput() {
	n := p.Machine.Disk.newInode(pipe, 0o600)
	p.Close(0)
	p.openFile(&File{inode: n, Flags: Read | Nonblock})
	p.openFile(&File{inode: n, Flags: Write}) // the program does not know this end
}

// stdioOf returns the socket behind a terminal, or nil. Standard error has none.
func (p *Process) stdioOf(f *File) *Socket {
	if f.kind != terminal || f.stderr {
		return nil
	}
	return p.sockets[p.stdio]
}
