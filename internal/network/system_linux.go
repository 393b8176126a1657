package network

import (
	"errors"
	"net"
	"os"
	"strconv"
	"syscall"

	"golang.org/x/sys/unix"
)

// giveUpUnacked makes the kernel close a connection whose data stays unacknowledged for
// tcpUserTimeout. It is the Control function of dialers and listeners.
func giveUpUnacked(_, _ string, c syscall.RawConn) error {
	var setErr error
	err := c.Control(func(fd uintptr) {
		setErr = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT, int(tcpUserTimeout.Milliseconds()))
	})
	return errors.Join(err, setErr)
}

// strangers returns the addresses at which this process accepts TCP connections that bypass the
// Network of System, and so escape its faults. It recognizes the listeners of System by the timeout
// that giveUpUnacked has set on them.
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
