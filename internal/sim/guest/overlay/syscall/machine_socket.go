//go:build wasip1

// This file is added to Go's package syscall. It has the options of sockets, with the numbers of
// Linux. The host fails with ENOPROTOOPT for those that it does not implement.

package syscall

import "unsafe"

const (
	SOL_IP     = 0
	SOL_SOCKET = 1
	SOL_TCP    = 6
	SOL_IPV6   = 41

	SO_REUSEADDR    = 2
	SO_TYPE         = 3
	SO_ERROR        = 4
	SO_BROADCAST    = 6
	SO_SNDBUF       = 7
	SO_RCVBUF       = 8
	SO_KEEPALIVE    = 9
	SO_LINGER       = 13
	SO_REUSEPORT    = 15
	SO_BINDTODEVICE = 25
	SO_SNDBUFFORCE  = 32
	SO_RCVBUFFORCE  = 33
	SO_MARK         = 36

	IP_TOS             = 1
	IP_TTL             = 2
	IP_PKTINFO         = 8
	IP_MTU_DISCOVER    = 10
	IP_RECVTOS         = 13
	IP_FREEBIND        = 15
	IP_MULTICAST_IF    = 32
	IP_MULTICAST_TTL   = 33
	IP_MULTICAST_LOOP  = 34
	IP_ADD_MEMBERSHIP  = 35
	IP_DROP_MEMBERSHIP = 36

	IPV6_UNICAST_HOPS   = 16
	IPV6_MULTICAST_HOPS = 18
	IPV6_MULTICAST_LOOP = 19
	IPV6_MTU_DISCOVER   = 23
	IPV6_V6ONLY         = 26
	IPV6_RECVPKTINFO    = 49
	IPV6_RECVTCLASS     = 66
	IPV6_TCLASS         = 67

	TCP_NODELAY      = 1
	TCP_MAXSEG       = 2
	TCP_CORK         = 3
	TCP_KEEPIDLE     = 4
	TCP_KEEPINTVL    = 5
	TCP_KEEPCNT      = 6
	TCP_DEFER_ACCEPT = 9
	TCP_INFO         = 11
	TCP_QUICKACK     = 12
	TCP_USER_TIMEOUT = 18
	TCP_FASTOPEN     = 23
)

type Linger struct{ Onoff, Linger int32 }

type IPMreq struct{ Multiaddr, Interface [4]byte }

//go:wasmimport machine set_option
//go:noescape
func hostSetOption(fd, level, name, value int32) Errno

//go:wasmimport machine get_option
//go:noescape
func hostGetOption(fd, level, name int32, value unsafe.Pointer) Errno

//go:wasmimport machine join
//go:noescape
func hostJoin(fd int32, group unsafe.Pointer, member int32) Errno

//go:wasmimport machine receive
//go:noescape
func hostReceive(fd int32, buf unsafe.Pointer, size int32, from unsafe.Pointer) int32

//go:wasmimport machine send
//go:noescape
func hostSend(fd int32, buf unsafe.Pointer, size int32, to unsafe.Pointer) int32

func GetsockoptInt(fd, level, opt int) (int, error) {
	var value int32
	errno := hostGetOption(int32(fd), int32(level), int32(opt), unsafe.Pointer(&value))
	return int(value), optionResult("getsockopt", level, opt, errno)
}

func SetsockoptInt(fd, level, opt, value int) error {
	if level == SOL_SOCKET && opt == SO_LINGER {
		return EINVAL
	}
	const longestPath = 32 // routers do not count hops
	if level == SOL_IP && opt == IP_TTL && 0 < value && value < longestPath {
		MachineIgnores("setsockopt with a low IP_TTL")
	}
	return optionResult("setsockopt", level, opt, hostSetOption(int32(fd), int32(level), int32(opt), int32(value)))
}

func SetsockoptByte(fd, level, opt int, value byte) error {
	return SetsockoptInt(fd, level, opt, int(value))
}

// SetsockoptLinger tells the host only whether closing resets the connection. Close never waits.
func SetsockoptLinger(fd, level, opt int, l *Linger) error {
	var resets int32
	if l.Onoff != 0 && l.Linger == 0 {
		resets = 1
	} else if l.Onoff != 0 {
		MachineIgnores("setsockopt with SO_LINGER and a timeout")
	}
	return errnoErr(hostSetOption(int32(fd), int32(level), int32(opt), resets))
}

// SetsockoptIPMreq joins or leaves a multicast group, on all interfaces.
func SetsockoptIPMreq(fd, level, opt int, mreq *IPMreq) error {
	if level != IPPROTO_IP || opt != IP_ADD_MEMBERSHIP && opt != IP_DROP_MEMBERSHIP {
		return optionResult("setsockopt", level, opt, ENOPROTOOPT)
	}
	var member int32
	if opt == IP_ADD_MEMBERSHIP {
		member = 1
	}
	if mreq.Interface[0] == 127 {
		MachineIgnores("setsockopt with a group on the loopback interface")
	}
	return errnoErr(hostJoin(int32(fd), unsafe.Pointer(&mreq.Multiaddr), member))
}

// lastFile is the highest number of a file. Sockets have higher ones.
const lastFile = 1 << 20

// readSocket and writeSocket are Read and Write for sockets, which users of RawConn call.
func readSocket(fd int, b []byte) (int, error) {
	return transferred(hostReceive(int32(fd), unsafe.Pointer(unsafe.SliceData(b)), int32(len(b)), nil))
}

func writeSocket(fd int, b []byte) (int, error) {
	return transferred(hostSend(int32(fd), unsafe.Pointer(unsafe.SliceData(b)), int32(len(b)), nil))
}

func transferred(n int32) (int, error) {
	if n < 0 {
		return -1, errnoErr(Errno(-n))
	}
	return int(n), nil
}
