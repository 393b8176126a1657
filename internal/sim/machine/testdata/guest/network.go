package main

import (
	"errors"
	"io"
	"net"
	"os"
	"strings"
	"syscall"
	"time"
)

// reason returns an error without its addresses.
func reason(err error) error {
	if errno, ok := errors.AsType[syscall.Errno](err); ok {
		return errno
	}
	return err
}

// greet (address) accepts a connection and writes to it, but never reads. It exits after a day.
func greet() {
	l, err := net.Listen("tcp", os.Args[2])
	c := must(must(l, reason(err)).Accept())
	host, _, _ := net.SplitHostPort(c.RemoteAddr().String())
	must(io.WriteString(c, "hello "+host))
	time.Sleep(24 * time.Hour)
}

// hear (address, habits) connects, waits for 5 s, and reads until the connection ends.
func hear() {
	habits, d := strings.Join(os.Args[3:], " "), net.Dialer{}
	if strings.Contains(habits, "patient") {
		d.KeepAlive = time.Hour
	}
	if strings.Contains(habits, "hasty") {
		d.Control = func(_, _ string, c syscall.RawConn) error {
			const userTimeout = 18
			return c.Control(func(fd uintptr) { must(0, syscall.SetsockoptInt(int(fd), syscall.IPPROTO_TCP, userTimeout, 20000)) })
		}
	}
	c := must(d.Dial("tcp", os.Args[2]))
	time.Sleep(2 * time.Second)
	if strings.Contains(habits, "writes") {
		must(io.WriteString(c, "x"))
	}
	time.Sleep(3 * time.Second)
	text, err := io.ReadAll(c)
	say("%q %v", text, reason(err))
}

// visit (local address, address) connects from an address, and reads once.
func visit() {
	d := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(os.Args[2])}, Timeout: time.Second}
	b := make([]byte, 100)
	c, err := d.Dial("tcp", os.Args[3])
	say("%s", b[:must(must(c, reason(err)).Read(b))])
}

// gather (group) prints the packets for a multicast group, and broadcasts.
func gather() {
	c := must(net.ListenMulticastUDP("udp", nil, &net.UDPAddr{IP: net.ParseIP(os.Args[2]), Port: 5353}))
	for b := make([]byte, 100); ; {
		n, from, _ := c.ReadFromUDP(b)
		say("%s from %s", b[:n], from.IP)
	}
}

// shout (addresses) sends a packet to each address, one per second.
func shout() {
	for _, to := range os.Args[2:] {
		time.Sleep(time.Second)
		must(io.WriteString(must(net.Dial("udp", to+":5353")), to))
	}
}

func lookup() {
	_, err := net.LookupHost("nobody.invalid")
	dns, _ := errors.AsType[*net.DNSError](err)
	say("%v, %t", err, dns.IsNotFound)
}

// try (address) sends in all ways, and prints the errors.
func try() {
	_, err := must(net.ListenPacket("udp4", ":7000")).WriteTo([]byte("x"), must(net.ResolveUDPAddr("udp", os.Args[2])))
	say("%v", err)
	for _, protocol := range []string{"udp", "tcp"} {
		_, err = net.DialTimeout(protocol, os.Args[2], time.Second)
		say("%v", err)
	}
}

// accept (address) reads each connection until it ends.
func accept() {
	for l, i := must(net.Listen("tcp", os.Args[2])), 0; ; i++ {
		go drain(i, must(l.Accept()))
	}
}

// twice (address) keeps two connections open, and opens one again when it ends.
func twice() {
	for i := range 2 {
		c := must(net.Dial("tcp", os.Args[2]))
		go func() {
			drain(i, c)
			drain(i, must(net.Dial("tcp", os.Args[2])))
		}()
	}
	idle()
}

func drain(number int, c net.Conn) {
	_, err := io.ReadAll(c)
	say("%d: %v", number, reason(err))
}
