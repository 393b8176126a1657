//go:build js || wasip1

// This file is added to Go's package net. It implements Unix stream sockets. The host knows only IP
// addresses with ports. So a listener creates a file, and its inode number is encoded as a loopback
// address.

package net

import (
	"context"
	"os"
	"syscall"
)

func unnamedUnix() Addr { return &UnixAddr{Name: "@", Net: "unix"} }

func (fd *netFD) openUnix(ctx context.Context, laddr, raddr sockaddr) error {
	if raddr == nil {
		addr, err := unixHostAddr(laddr.String(), true)
		if err != nil {
			return os.NewSyscallError("bind", err)
		}
		fd.laddr = &UnixAddr{Name: laddr.String(), Net: "unix"}
		return fd.open(ctx, &[2]hostAddr{addr}, false)
	}
	addr, err := unixHostAddr(raddr.String(), false)
	if err != nil {
		return os.NewSyscallError("connect", err)
	}
	fd.laddr, fd.raddr = unnamedUnix(), &UnixAddr{Name: raddr.String(), Net: "unix"}
	return fd.open(ctx, &[2]hostAddr{toHost(IPv4zero, 0), addr}, true)
}

// unixHostAddr returns the address of a path, or of an abstract name, which begins with @.
func unixHostAddr(name string, create bool) (hostAddr, error) {
	const longest = 107
	if name == "" || len(name) > longest {
		return hostAddr{}, syscall.EINVAL
	}
	if name[0] == '@' {
		hash := uint32(2166136261) // FNV-1a
		for _, c := range []byte(name) {
			hash = (hash ^ uint32(c)) * 16777619
		}
		return numberedHostAddr(1<<32 | uint64(hash)), nil
	}
	if create {
		err := syscall.MachineMakeSocket(name)
		if err == syscall.EEXIST {
			err = syscall.EADDRINUSE
		}
		if err != nil {
			return hostAddr{}, err
		}
	}
	var stat syscall.Stat_t
	err := syscall.Stat(name, &stat)
	return numberedHostAddr(stat.Ino), err
}

// numberedHostAddr encodes a number as a loopback address. Bits 15 to 38 follow the 127. The low 15
// bits, plus 1, are the port, which is thus neither 0 nor one that the host picks.
func numberedHostAddr(n uint64) hostAddr {
	return toHost(IPv4(127, byte(n>>31), byte(n>>23), byte(n>>15)), int(n&(1<<15-1))+1)
}
