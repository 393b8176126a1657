//go:build wasip1

// This file is added to Go's package syscall. It records the unsupported features that a program
// asks for, so that a failed run can name them.

package syscall

import "internal/strconv"

//go:wasmimport machine lacks
//go:noescape
func hostLacks(call, errno string) int32

// MachineIgnores records that a call succeeds, but ignores a feature, such as "sendmsg with a
// control message".
func MachineIgnores(call string) { hostLacks(call, "") }

// optionResult returns the error of setsockopt or getsockopt, and records an option that machines lack.
func optionResult(call string, level, opt int, errno Errno) error {
	if errno == ENOPROTOOPT {
		hostLacks(call+" with "+optionName(level, opt), "ENOPROTOOPT")
	}
	return errnoErr(errno)
}

// lackedOptions has the constants of machine_socket.go that the host does not implement.
var lackedOptions = [...]struct {
	level, opt int
	name       string
}{
	{SOL_SOCKET, SO_BINDTODEVICE, "SO_BINDTODEVICE"},
	{SOL_SOCKET, SO_SNDBUFFORCE, "SO_SNDBUFFORCE"},
	{SOL_SOCKET, SO_RCVBUFFORCE, "SO_RCVBUFFORCE"},
	{SOL_SOCKET, SO_MARK, "SO_MARK"},
	{SOL_IP, IP_PKTINFO, "IP_PKTINFO"},
	{SOL_IP, IP_MTU_DISCOVER, "IP_MTU_DISCOVER"},
	{SOL_IP, IP_RECVTOS, "IP_RECVTOS"},
	{SOL_IP, IP_FREEBIND, "IP_FREEBIND"},
	{SOL_IP, IP_MULTICAST_IF, "IP_MULTICAST_IF"},
	{SOL_IPV6, IPV6_MULTICAST_HOPS, "IPV6_MULTICAST_HOPS"},
	{SOL_IPV6, IPV6_MULTICAST_LOOP, "IPV6_MULTICAST_LOOP"},
	{SOL_IPV6, IPV6_MTU_DISCOVER, "IPV6_MTU_DISCOVER"},
	{SOL_IPV6, IPV6_RECVPKTINFO, "IPV6_RECVPKTINFO"},
	{SOL_IPV6, IPV6_RECVTCLASS, "IPV6_RECVTCLASS"},
	{SOL_TCP, TCP_MAXSEG, "TCP_MAXSEG"},
	{SOL_TCP, TCP_DEFER_ACCEPT, "TCP_DEFER_ACCEPT"},
	{SOL_TCP, TCP_INFO, "TCP_INFO"},
	{SOL_TCP, TCP_FASTOPEN, "TCP_FASTOPEN"},
}

func optionName(level, opt int) string {
	for _, o := range lackedOptions {
		if o.level == level && o.opt == opt {
			return o.name
		}
	}
	return "option " + strconv.Itoa(opt) + " of level " + strconv.Itoa(level)
}
