//go:build linux && amd64

// This file converts socket addresses between the structs in a simulated program's memory and the
// netip values of package machine, the simulated kernel. A parameter named at is an address in that
// memory, which Peek reads and Poke writes.

package native

import (
	"encoding/binary"
	"hash/crc32"
	"net/netip"

	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/sim/machine"
)

// readAddr reads a struct sockaddr_in or sockaddr_in6 from the guest. A null pointer gives the zero
// value.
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

// decodeAddr decodes a struct sockaddr_in or sockaddr_in6. These are the offsets of their fields:
//
//	AF_INET    0: family   2: port (big-endian)   4: IPv4 address
//	AF_INET6   0: family   2: port (big-endian)   4: flow label     8: IPv6 address
func decodeAddr(b [unix.SizeofSockaddrInet6]byte) netip.AddrPort {
	ip := netip.AddrFrom16([16]byte(b[8:])).Unmap()
	if b[0] == unix.AF_INET {
		ip = netip.AddrFrom4([4]byte(b[4:]))
	}
	return netip.AddrPortFrom(ip, binary.BigEndian.Uint16(b[2:]))
}

// writeAddr writes a struct sockaddr to at, unless that is 0. As on Linux, sizeAt points to the
// size of the buffer, and gets the full size of the address. Families other than IPv4 and IPv6 use
// path instead of addr.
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
	room := int(Load[uint32](p, sizeAt))
	p.Poke(at, b[:min(len(b), room)])
	return Store(p, sizeAt, uint32(len(b)))
}

// readUnixAddr reads a struct sockaddr_un, which has two bytes for the family and then the name.
// With create, it also creates the socket's file.
//
// Package machine knows only IP addresses with ports, so each name gets a number n, which is
// encoded as a loopback address. For a path, n is the inode of the socket's file. For an abstract
// name, it is the CRC-32 of the name with bit 32 set, so that it differs from all inodes.
//
//	bits of n   38..31   30..23   22..15   14..0
//	address     127.A    .B       .C       :port-1
//
// So the port is 1 to 32768. It is never 0, which would ask for an ephemeral port.
func (p *Process) readUnixAddr(at, size uint64, create bool) (addr netip.AddrPort, path string) {
	Require(size > 2 && size <= unix.SizeofSockaddrUnix, unix.EINVAL)
	name := p.ReadBytes(at+2, size-2)
	if isAbstract := name[0] == 0; isAbstract {
		return unixAddr(1<<32 | uint64(crc32.ChecksumIEEE(name))), string(name)
	}
	path = unix.ByteSliceToString(name)
	f := p.socketFile(p.pathOf(atFDCWD, path), create)
	addr = unixAddr(f.Stat().Inode)
	p.CheckSocketFile(f, addr)
	return addr, path + "\x00"
}

func unixAddr(n uint64) netip.AddrPort {
	ip := netip.AddrFrom4([4]byte{127, byte(n >> 31), byte(n >> 23), byte(n >> 15)})
	port := uint16(n%(1<<15)) + 1
	return netip.AddrPortFrom(ip, port)
}

// socketFile returns a Unix socket's file. With create, it first makes the file.
func (p *Process) socketFile(path machine.Path, create bool) *machine.File {
	if create {
		errno := p.MakeSocket(path, 0o777&^p.umask)
		Require(errno != machine.EEXIST, unix.EADDRINUSE)
		FailOn(errno)
	}
	f, errno := p.Find(path, true)
	FailOn(errno)
	return f
}
