package main

import (
	"net"
	"syscall"
)

// lack asks for features of sockets that machines lack, and for some that they have.
func lack() {
	c := must(net.ListenUDP("udp4", nil))
	_ = must(c.SyscallConn()).Control(func(s uintptr) {
		fd := int(s)
		_ = syscall.SetsockoptInt(fd, syscall.SOL_SOCKET, syscall.SO_MARK, 1)
		_, _ = syscall.GetsockoptInt(fd, 99, 7)
		for _, hops := range []int{2, 64} {
			_ = syscall.SetsockoptInt(fd, syscall.SOL_IP, syscall.IP_TTL, hops)
		}
		for _, seconds := range []int32{0, 3} {
			_ = syscall.SetsockoptLinger(fd, syscall.SOL_SOCKET, syscall.SO_LINGER, &syscall.Linger{Onoff: 1, Linger: seconds})
		}
	})
	control := []byte{0: 16, 8: 99, 12: 7, 15: 0} // a struct cmsghdr
	for _, oob := range [][]byte{nil, control} {
		_, _, _ = c.WriteMsgUDP([]byte("x"), oob, &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1), Port: 9})
	}
	for _, name := range []string{"eth0", "lo"} {
		must(net.ListenMulticastUDP("udp4", must(net.InterfaceByName(name)), &net.UDPAddr{IP: net.IPv4(239, 1, 2, 3), Port: 9}))
	}
}
