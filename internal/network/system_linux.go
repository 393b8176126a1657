package network

import (
	"errors"
	"net"
	"os"
	"strconv"
	"sync"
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

// bindFreePort binds a TCP socket that never listens. Linux lets a listener share its port, because
// both have SO_REUSEADDR, but picks that port neither for port 0 nor for an outgoing connection.
func bindFreePort(addr string) (port int, release func(), err error) {
	at, err := net.ResolveTCPAddr("tcp", addr)
	if err != nil {
		return 0, nil, err
	}
	family, local := unix.AF_INET6, unix.Sockaddr(&unix.SockaddrInet6{}) // Go listens on both families for 0.0.0.0
	switch ip := at.AddrPort().Addr().Unmap(); {
	case !ip.IsValid() || ip.IsUnspecified():
	case ip.Is4():
		family, local = unix.AF_INET, &unix.SockaddrInet4{Addr: ip.As4()}
	default:
		local = &unix.SockaddrInet6{Addr: ip.As16()}
	}
	fd, err := unix.Socket(family, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return 0, nil, err
	}
	release = sync.OnceFunc(func() { _ = unix.Close(fd) }) // it has no data
	err = errors.Join(unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_REUSEADDR, 1), unix.Bind(fd, local))
	bound, nameErr := unix.Getsockname(fd)
	if err := errors.Join(err, nameErr); err != nil {
		release()
		return 0, nil, err
	}
	switch bound := bound.(type) {
	case *unix.SockaddrInet4:
		port = bound.Port
	case *unix.SockaddrInet6:
		port = bound.Port
	}
	return port, release, nil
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
