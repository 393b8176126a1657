package network

import (
	"errors"
	"net"
	"os"
	"strconv"
	"syscall"

	"golang.org/x/sys/unix"
)

// giveUpUnacked applies tcpUserTimeout to a socket. It is the Control function of dialers and
// listeners.
func giveUpUnacked(_, _ string, c syscall.RawConn) error {
	var set error
	err := c.Control(func(fd uintptr) {
		set = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT, int(tcpUserTimeout.Milliseconds()))
	})
	return errors.Join(err, set)
}

// strangers returns the addresses at which this process accepts TCP connections without System.
func strangers() (addrs []string) {
	files, _ := os.ReadDir("/proc/self/fd")
	for _, f := range files {
		fd, _ := strconv.Atoi(f.Name())
		listens, _ := unix.GetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_ACCEPTCONN)
		limit, err := unix.GetsockoptInt(fd, unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT)
		if listens == 0 || err == nil && limit == int(tcpUserTimeout.Milliseconds()) {
			continue // not a listener, or from System (see giveUpUnacked)
		}
		at, _ := unix.Getsockname(fd)
		switch at := at.(type) {
		case *unix.SockaddrInet4:
			addrs = append(addrs, net.JoinHostPort(net.IP(at.Addr[:]).String(), strconv.Itoa(at.Port)))
		case *unix.SockaddrInet6:
			addrs = append(addrs, net.JoinHostPort(net.IP(at.Addr[:]).String(), strconv.Itoa(at.Port)))
		}
	}
	return addrs
}
