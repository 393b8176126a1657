package main

import (
	"errors"
	"io"
	"net"
	"os"
	"syscall"
	"time"
)

func listen(network, addr string) net.Listener { return must(net.Listen(network, addr)) }

func pair() (a, b *net.TCPConn) {
	l := listen("tcp", "127.0.0.1:0")
	defer l.Close()
	return must(net.Dial("tcp", l.Addr().String())).(*net.TCPConn), must(l.Accept()).(*net.TCPConn)
}

// hear returns what one read gets, or its error.
func hear(c net.Conn) string { return hearWithin(c, 20*time.Second) }

// hearNothing is hear for a read that is expected to time out.
func hearNothing(c net.Conn) string { return hearWithin(c, 20*ms) }

func hearWithin(c net.Conn, d time.Duration) string {
	c.SetReadDeadline(time.Now().Add(d))
	b := make([]byte, 100)
	n, err := c.Read(b)
	return "[" + string(b[:n]) + "] " + last(err) + ","
}

func say(c net.Conn, text string) string { return errOf(io.WriteString(c, text)) + "," }

// settle lets what was sent arrive, without reading it. Linux delivers on loopback during the call.
func settle() { time.Sleep(20 * ms) }

func init() {
	probes["half_close"] = func() string {
		a, b := pair()
		a.CloseWrite()
		return join(hear(b), say(b, "x"), hear(a), say(a, "y"))
	}
	probes["deadline"] = func() string {
		a, b := pair()
		defer b.Close()
		return hearNothing(a)
	}
	probes["refused"] = func() string {
		l := listen("tcp", "127.0.0.1:0")
		l.Close()
		_, err := net.Dial("tcp", l.Addr().String())
		return join(errors.Is(err, syscall.ECONNREFUSED), errors.Unwrap(err))
	}
	probes["write_to_closed"] = func() string {
		a, b := pair()
		b.Close()
		first := join(hear(a), say(a, ""), say(a, "x"))
		settle()
		return join(first, say(a, "x"), say(a, "x"), hear(a))
	}
	probes["close_unread"] = func() string {
		a, b := pair()
		say(a, "x")
		settle()
		b.Close()
		return join(hear(a), hear(a), say(a, "x"), last(a.CloseWrite()))
	}
	probes["data_before_reset"] = func() string {
		a, b := pair()
		say(b, "bye")
		b.SetLinger(0)
		b.Close()
		settle()
		return join(hear(a), hear(a), hear(a))
	}
	probes["write_after_reset"] = func() string {
		a, b := pair()
		b.SetLinger(0)
		b.Close()
		settle()
		return join(say(a, "x"), say(a, "x"), hear(a))
	}
	probes["listener_closes"] = func() string {
		l := listen("tcp", "127.0.0.1:0")
		c := must(net.Dial("tcp", l.Addr().String()))
		settle()
		l.Close()
		return hear(c)
	}
	probes["blocked_writer"] = func() string {
		a, b := pair()
		go func() { b.Read(make([]byte, 1)); b.Close() }()
		return errOf(a.Write(make([]byte, 16<<20)))
	}
	probes["unix"] = unixSockets
}

func unixSockets() string {
	missing := errOf(net.Dial("unix", "socket"))
	l := listen("unix", "socket").(*net.UnixListener)
	a, b := must(net.Dial("unix", "./socket")), must(l.Accept())
	talk := join(say(a, "x"), hear(b), b.LocalAddr(), b.RemoteAddr(), last(b.Close()), hear(a), say(a, "x"))
	twice := errOf(net.Listen("unix", "socket"))
	l.SetUnlinkOnClose(false)
	l.Close()
	stale := join(errOf(net.Dial("unix", "socket")), errOf(net.Listen("unix", "socket")))
	os.Remove("socket")
	listen("unix", "socket").Close()
	return join(missing, talk, twice, stale, errOf(os.Stat("socket")))
}
