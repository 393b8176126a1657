package main

import (
	"fmt"
	"net"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// control returns a control message.
func control(level, kind int32, data ...byte) []byte {
	b := make([]byte, unix.CmsgSpace(len(data)))
	*(*unix.Cmsghdr)(unsafe.Pointer(&b[0])) = unix.Cmsghdr{Level: level, Type: kind}
	(*unix.Cmsghdr)(unsafe.Pointer(&b[0])).SetLen(unix.CmsgLen(len(data)))
	copy(b[unix.CmsgLen(0):], data)
	return b
}

// readMessage describes the next packet, with all bytes of its control messages.
func readMessage(c *net.UDPConn, room, controlRoom int) string {
	c.SetReadDeadline(time.Now().Add(20 * time.Second))
	oob := make([]byte, controlRoom)
	n, size, flags, from, err := c.ReadMsgUDPAddrPort(make([]byte, room), oob)
	return fmt.Sprintf("%d bytes from %v, flags %#x, control %x, %s;", n, from.Addr(), flags&^unix.MSG_CMSG_CLOEXEC, oob[:size], last(err))
}

func writeMessage(c *net.UDPConn, size int, oob []byte, ip string, to *net.UDPConn) string {
	_, _, err := c.WriteMsgUDP(make([]byte, size), oob, &net.UDPAddr{IP: net.ParseIP(ip), Port: to.LocalAddr().(*net.UDPAddr).Port})
	return last(err)
}

func turnOn(c *net.UDPConn, level int, names ...int) {
	for _, name := range names {
		must(0, setOption(must(c.SyscallConn()), level, name, 1))
	}
}

// groupRequest returns a struct group_req for the loopback interface.
func groupRequest(ip string) string {
	r := make([]byte, 136)
	r[0], r[8] = 1, unix.AF_INET6
	if group := net.ParseIP(ip); group.To4() != nil {
		r[8] = unix.AF_INET
		copy(r[12:], group.To4())
	} else {
		copy(r[16:], group)
	}
	return string(r)
}

func init() {
	probes["linux_cut_packet"] = func() string {
		c := udp("127.0.0.1:0")
		for range 3 {
			writeMessage(c, 2000, nil, "127.0.0.1", c)
		}
		out := join(readMessage(c, 1500, 0), readMessage(c, 2000, 0))
		n, _, err := unix.Recvfrom(blocking(c), make([]byte, 9), unix.MSG_TRUNC)
		return join(out, n, err)
	}
	probes["linux_isolated_packet_info"] = isolated(func() string {
		c, sender := udp(":0"), udp(":0")
		turnOn(c, unix.SOL_IP, unix.IP_PKTINFO, unix.IP_RECVTOS, unix.IP_RECVTTL)
		from := func(a, b, c, d byte) []byte {
			return control(unix.SOL_IP, unix.IP_PKTINFO, 0, 0, 0, 0, a, b, c, d, 0, 0, 0, 0)
		}
		header := append(control(unix.SOL_IP, unix.IP_TOS, 2), control(unix.SOL_IP, unix.IP_TTL, 77, 0, 0, 0)...)
		return join(
			writeMessage(sender, 1, nil, "127.0.0.7", c), readMessage(c, 9, 128),
			writeMessage(sender, 1, append(from(127, 0, 0, 9), header...), "127.0.0.1", c), readMessage(c, 9, 128),
			writeMessage(sender, 1, from(192, 0, 2, 1), "127.0.0.1", c),
			setOption(must(sender.SyscallConn()), unix.SOL_IP, unix.IP_TOS, 16),
			writeMessage(sender, 1, nil, "127.255.255.255", c), readMessage(c, 9, 128),
			writeMessage(sender, 1, nil, "127.0.0.1", c), readMessage(c, 9, 20),
			writeMessage(sender, 1, nil, "127.0.0.1", c), readMessage(c, 9, 40))
	})
	probes["linux_isolated_packet_info_ipv6"] = isolated(func() string {
		c := must(net.ListenUDP("udp", nil))
		turnOn(c, unix.SOL_IPV6, unix.IPV6_RECVPKTINFO, unix.IPV6_RECVTCLASS, unix.IPV6_RECVHOPLIMIT)
		turnOn(c, unix.SOL_IP, unix.IP_RECVTOS)
		header := append(control(unix.SOL_IPV6, unix.IPV6_TCLASS, 2, 0, 0, 0), control(unix.SOL_IPV6, unix.IPV6_HOPLIMIT, 77, 0, 0, 0)...)
		mapped := control(unix.SOL_IPV6, unix.IPV6_PKTINFO, append(net.IPv4(127, 0, 0, 9), 0, 0, 0, 0)...)
		return join(
			writeMessage(c, 1, nil, "::1", c), readMessage(c, 9, 128),
			writeMessage(c, 1, header, "::1", c), readMessage(c, 9, 128),
			writeMessage(c, 1, append(mapped, header...), "127.0.0.1", c), readMessage(c, 9, 128),
			setOption(must(udp(":0").SyscallConn()), unix.SOL_IPV6, unix.IPV6_RECVPKTINFO, 1))
	})
	probes["linux_segments"] = func() string {
		c := udp("127.0.0.1:0")
		out := join(writeMessage(c, 250, control(unix.SOL_UDP, unix.UDP_SEGMENT, 100, 0), "127.0.0.1", c),
			writeMessage(c, 1000, control(unix.SOL_UDP, unix.UDP_SEGMENT, 1, 0), "127.0.0.1", c),
			setOption(must(c.SyscallConn()), unix.SOL_UDP, unix.UDP_SEGMENT, 30), getOption(c, unix.SOL_UDP, unix.UDP_SEGMENT),
			writeMessage(c, 50, nil, "127.0.0.1", c))
		for range 5 {
			out += readMessage(c, 999, 0)
		}
		return out
	}
	probes["linux_isolated_join_group"] = isolated(func() string {
		c, sender := udp(":7000"), udp(":0")
		request := func(name int, group string) string {
			return onSocket(c, func(fd int) any { return unix.SetsockoptString(fd, unix.SOL_IP, name, groupRequest(group)) })
		}
		choose := func(address [4]byte) string {
			return onSocket(sender, func(fd int) any { return unix.SetsockoptInet4Addr(fd, unix.SOL_IP, unix.IP_MULTICAST_IF, address) })
		}
		turnOn(c, unix.SOL_IP, unix.IP_PKTINFO)
		return join(request(unix.MCAST_JOIN_GROUP, "239.1.2.3"), request(unix.MCAST_JOIN_GROUP, "239.1.2.3"),
			request(unix.MCAST_JOIN_GROUP, "127.0.0.1"), choose([4]byte{192, 0, 2, 1}), choose([4]byte{127, 0, 0, 1}),
			setOption(must(sender.SyscallConn()), unix.SOL_IP, unix.IP_MULTICAST_LOOP, 0),
			sendTo(sender, "a", "239.1.2.3:7000"), readMessage(c, 9, 128),
			request(unix.MCAST_LEAVE_GROUP, "239.1.2.3"), request(unix.MCAST_LEAVE_GROUP, "239.1.2.3"),
			sendTo(sender, "b", "239.1.2.3:7000"), hearNothing(c))
	})
	probes["linux_isolated_join_group_ipv6"] = isolated(func() string {
		lo, group := must(net.InterfaceByName("lo")), &net.UDPAddr{IP: net.ParseIP("ff02::fb"), Port: 7000}
		c := must(net.ListenMulticastUDP("udp6", lo, group))
		request := func(name int, group string) string {
			return onSocket(c, func(fd int) any { return unix.SetsockoptString(fd, unix.SOL_IPV6, name, groupRequest(group)) })
		}
		return join(request(unix.MCAST_JOIN_GROUP, "ff02::fb"), request(unix.MCAST_LEAVE_GROUP, "ff02::fb"),
			request(unix.MCAST_JOIN_GROUP, "239.1.2.3"), getOption(c, unix.SOL_IPV6, unix.IPV6_MULTICAST_HOPS),
			errOf(net.ListenMulticastUDP("udp6", nil, group)), sendTo(c, "a", "[ff02::fb]:7000"))
	})
}
