package main

import (
	"errors"
	"net"
	"time"
)

func udp(addr string) *net.UDPConn { return must(net.ListenPacket("udp4", addr)).(*net.UDPConn) }

func sendTo(c *net.UDPConn, text, addr string) string {
	return errOf(c.WriteTo([]byte(text), must(net.ResolveUDPAddr("udp", addr)))) + ","
}

func init() {
	probes["udp_size"] = func() string {
		a := udp("127.0.0.1:0")
		_, err := a.WriteTo(make([]byte, 65508), a.LocalAddr())
		return join(errors.Unwrap(err), hearNothing(a), errOf(a.WriteTo(make([]byte, 65507), a.LocalAddr())),
			a.SetReadDeadline(time.Time{}), must(a.Read(make([]byte, 1<<17))), say(a, "no address"))
	}
	probes["isolated_udp_refused"] = isolated(func() string {
		connected, loose := must(net.Dial("udp", "127.0.0.1:7000")), udp("127.0.0.1:0")
		first := join(say(connected, "x"), hear(connected), hearNothing(connected), say(connected, "x"))
		settle()
		return join(first, say(connected, "x"), sendTo(loose, "x", "127.0.0.1:7000"), hearNothing(loose))
	})
	probes["isolated_dual_stack"] = isolated(func() (out string) {
		both := must(net.ListenPacket("udp", ":7000"))
		for _, to := range []string{"127.0.0.1:7000", "[::1]:7000", ":7000"} {
			c := must(net.Dial("udp", to))
			say(c, "x")
			_, from, _ := both.ReadFrom(make([]byte, 1))
			both.WriteTo([]byte("y"), from)
			out += join(host(from), hear(c))
		}
		return out
	})
	probes["isolated_broadcast"] = isolated(func() string {
		all, one, sender := udp(":7000"), udp("127.0.0.1:7001"), udp("127.0.0.1:0")
		return join(sendTo(sender, "a", "127.255.255.255:7000"), hear(all), sendTo(sender, "b", "255.255.255.255:7000"), hear(all),
			sendTo(sender, "c", "127.255.255.255:7001"), hearNothing(one))
	})
	probes["isolated_multicast"] = isolated(func() string {
		lo, group := must(net.InterfaceByName("lo")), &net.UDPAddr{IP: net.IPv4(239, 1, 2, 3), Port: 7000}
		a, b := must(net.ListenMulticastUDP("udp4", lo, group)), must(net.ListenMulticastUDP("udp", lo, group))
		sender := udp("127.0.0.1:0")
		return join(a.LocalAddr(), sendTo(sender, "a", "239.1.2.3:7000"), hear(a), hear(b),
			sendTo(sender, "b", "239.1.2.4:7000"), hearNothing(a))
	})
}
