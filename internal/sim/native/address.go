//go:build linux && amd64

package native

import (
	"encoding/binary"
	"hash/crc32"
	"net/netip"

	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/sim/machine"
)

// readAddr reads a struct sockaddr_in or sockaddr_in6. The address 0 gives the zero value.
func (p *Process) readAddr(at, size uint64) netip.AddrPort {
	if at == 0 {
		return netip.AddrPort{}
	}
	var b [unix.SizeofSockaddrInet6]byte
	p.Peek(at, b[:min(int(uint32(size)), len(b))])
	if b[0] != unix.AF_INET && b[0] != unix.AF_INET6 {
		p.Lacks(familyNames.of(uint64(b[0])), unix.EAFNOSUPPORT)
		FailOn(unix.EAFNOSUPPORT)
	}
	return decodeAddr(b)
}

func decodeAddr(b [unix.SizeofSockaddrInet6]byte) netip.AddrPort {
	ip := netip.AddrFrom16([16]byte(b[8:])).Unmap()
	if b[0] == unix.AF_INET {
		ip = netip.AddrFrom4([4]byte(b[4:]))
	}
	return netip.AddrPortFrom(ip, binary.BigEndian.Uint16(b[2:]))
}

// writeAddr writes a struct sockaddr and its size, unless at is 0. Other families have a path instead of addr.
func (p *Process) writeAddr(at, sizeAt uint64, family uint16, addr netip.AddrPort, path string) int64 {
	if at == 0 {
		return 0
	}
	b, ip := make([]byte, unix.SizeofSockaddrInet6), addr.Addr().As16()
	binary.LittleEndian.PutUint16(b, family)
	binary.BigEndian.PutUint16(b[2:], addr.Port())
	switch family {
	case unix.AF_INET:
		b = b[:unix.SizeofSockaddrInet4]
		copy(b[4:], ip[12:])
	case unix.AF_INET6:
		copy(b[8:], ip[:])
	default:
		b = append(b[:2], path...)
	}
	p.Poke(at, b[:min(len(b), int(Load[uint32](p, sizeAt)))])
	return Store(p, sizeAt, uint32(len(b)))
}

// readUnixAddr reads a struct sockaddr_un. Machines know only addresses with ports. So a listener creates
// a file, and its inode gives it a loopback address whose port the machine would not pick.
func (p *Process) readUnixAddr(at, size uint64, create bool) (addr netip.AddrPort, path string) {
	Require(size > 2 && size <= unix.SizeofSockaddrUnix, unix.EINVAL)
	name := p.ReadBytes(at+2, size-2)
	path, n := string(name), 1<<32|uint64(crc32.ChecksumIEEE(name))
	if isAbstract := name[0] == 0; !isAbstract {
		path = unix.ByteSliceToString(name)
		n, path = p.socketFile(p.pathOf(atFDCWD, path), create), path+"\x00"
	}
	ip := netip.AddrFrom4([4]byte{127, byte(n >> 31), byte(n >> 23), byte(n >> 15)})
	return netip.AddrPortFrom(ip, uint16(n%(1<<15))+1), path
}

func (p *Process) socketFile(path machine.Path, create bool) (inode uint64) {
	if create {
		errno := p.MakeSocket(path, 0o777&^p.umask)
		Require(errno != machine.EEXIST, unix.EADDRINUSE)
		FailOn(errno)
	}
	f, errno := p.Find(path, true)
	FailOn(errno)
	return f.Stat().Inode
}
