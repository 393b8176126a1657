package network

import (
	"errors"
	"runtime"
	"syscall"
)

// isErrno is like errors.Is, but also matches the Winsock equivalent of errno. On Windows, only the
// errors of Memory and Faults have the constants of package syscall.
func isErrno(err error, errno syscall.Errno) bool {
	return errors.Is(err, errno) || runtime.GOOS == "windows" && errors.Is(err, winsockErrno(errno))
}

// winsockErrno returns the code that a socket on Windows reports in place of errno.
func winsockErrno(errno syscall.Errno) syscall.Errno {
	switch errno {
	case syscall.EAFNOSUPPORT:
		return 10047 // WSAEAFNOSUPPORT
	case syscall.EADDRINUSE:
		return 10048 // WSAEADDRINUSE
	case syscall.EADDRNOTAVAIL:
		return 10049 // WSAEADDRNOTAVAIL
	case syscall.EPIPE:
		return 10053 // WSAECONNABORTED
	case syscall.ECONNRESET:
		return 10054 // WSAECONNRESET
	case syscall.ECONNREFUSED:
		return 10061 // WSAECONNREFUSED
	default:
		return errno
	}
}
