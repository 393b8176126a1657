package main

import (
	"context"
	"errors"
	"net"
	"syscall"
	"time"
)

const soReusePort = 15 // missing in package syscall for some processors

func getOption(c syscall.Conn, level, name int) (value int) {
	must(c.SyscallConn()).Control(func(fd uintptr) { value = must(syscall.GetsockoptInt(int(fd), level, name)) })
	return value
}

func setOption(c syscall.RawConn, level, name, value int) (err error) {
	c.Control(func(fd uintptr) { err = syscall.SetsockoptInt(int(fd), level, name, value) })
	return err
}

func init() {
	probes["options"] = func() string {
		a, _ := pair()
		show := func() string {
			return join(getOption(a, syscall.IPPROTO_TCP, syscall.TCP_NODELAY), getOption(a, syscall.SOL_SOCKET, syscall.SO_KEEPALIVE),
				getOption(a, syscall.IPPROTO_TCP, syscall.TCP_KEEPIDLE), getOption(a, syscall.IPPROTO_TCP, syscall.TCP_KEEPCNT))
		}
		return join(show(), a.SetNoDelay(false), a.SetKeepAlivePeriod(1500*time.Millisecond), a.SetKeepAlive(false), show(),
			a.SetReadBuffer(50000), getOption(a, syscall.SOL_SOCKET, syscall.SO_RCVBUF), a.SetWriteBuffer(50000),
			getOption(a, syscall.SOL_SOCKET, syscall.SO_TYPE), getOption(a, syscall.SOL_SOCKET, syscall.SO_ERROR))
	}
	probes["wrong_options"] = func() string {
		a, _ := pair()
		raw := must(a.SyscallConn())
		return join(setOption(raw, syscall.SOL_SOCKET, 9999, 1), setOption(raw, syscall.IPPROTO_TCP, syscall.TCP_KEEPIDLE, 0),
			syscall.SetsockoptInt(2, syscall.SOL_SOCKET, syscall.SO_KEEPALIVE, 1), a.Close(), last(a.SetNoDelay(true)))
	}
	probes["control"] = func() string {
		forbid := func(network, addr string, _ syscall.RawConn) error { return errors.New(join("no", network, addr)) }
		config, dialer := net.ListenConfig{Control: forbid}, net.Dialer{Control: forbid}
		return join(errOf(config.Listen(context.Background(), "tcp", "127.0.0.1:0")), errOf(dialer.Dial("udp", "[::1]:1")))
	}
	probes["raw_conn"] = func() string {
		a, b := pair()
		got := make([]byte, 10)
		must(a.SyscallConn()).Write(func(fd uintptr) bool { return must(syscall.Write(int(fd), []byte("raw"))) == 3 })
		must(b.SyscallConn()).Read(func(fd uintptr) bool {
			n, err := syscall.Read(int(fd), got)
			if err == nil {
				got = got[:n]
			}
			return err != syscall.EAGAIN
		})
		return string(got)
	}
}

// reusePort dials from the port of a listener, as libp2p does.
func reusePort() string {
	reuse := func(_, _ string, c syscall.RawConn) error { return setOption(c, syscall.SOL_SOCKET, soReusePort, 1) }
	config := net.ListenConfig{Control: reuse}
	own, other := must(config.Listen(context.Background(), "tcp", "127.0.0.1:4001")), listen("tcp", "127.0.0.1:4002")
	plain, sharing := net.Dialer{LocalAddr: own.Addr()}, net.Dialer{LocalAddr: own.Addr(), Control: reuse}
	_, without := plain.Dial("tcp", "127.0.0.1:4002")
	c := must(sharing.Dial("tcp", "127.0.0.1:4002"))
	_, again := sharing.Dial("tcp", "127.0.0.1:4002")
	return join(without, must(other.Accept()).RemoteAddr(), again, c.Close(), dial("127.0.0.1:4001"), errOf(own.Accept()))
}
