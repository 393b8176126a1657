//go:build js || wasip1

// This file replaces sockoptip_stub.go in Go's package net. Machines have multicast for IPv4 only.

package net

import "syscall"

func setIPv4MulticastInterface(*netFD, *Interface) error { return nil }

func setIPv4MulticastLoopback(fd *netFD, on bool) error {
	return setOption(fd, syscall.IPPROTO_IP, syscall.IP_MULTICAST_LOOP, boolint(on))
}

func joinIPv4Group(fd *netFD, ifi *Interface, ip IP) error {
	group := syscall.IPMreq{Multiaddr: [4]byte(ip.To4())}
	if ifi != nil && ifi.Flags&FlagLoopback != 0 {
		group.Interface = [4]byte{127, 0, 0, 1}
	}
	return withSocket(fd, func(s int) error {
		return syscall.SetsockoptIPMreq(s, syscall.IPPROTO_IP, syscall.IP_ADD_MEMBERSHIP, &group)
	})
}

func setIPv6MulticastInterface(*netFD, *Interface) error { return nil }
func setIPv6MulticastLoopback(*netFD, bool) error        { return nil }

func joinIPv6Group(*netFD, *Interface, IP) error {
	return wrapSyscallError("setsockopt", syscall.ENODEV)
}
