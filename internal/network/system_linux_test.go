package network

import (
	"net"
	"slices"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

func TestUserTimeout(t *testing.T) {
	t.Parallel()
	l, err := System().Listen(t.Context(), "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = l.Close() }()
	conn, err := System().Dial(t.Context(), RPC, l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = conn.Close() }()
	accepted, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = accepted.Close() }()
	for name, c := range map[string]net.Conn{"dialled": conn, "accepted": accepted.(*inboundConn).Conn} {
		raw, err := c.(*net.TCPConn).SyscallConn()
		if err != nil {
			t.Fatal(err)
		}
		var got int
		var asked error
		err = raw.Control(func(fd uintptr) { got, asked = unix.GetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT) })
		if d := time.Duration(got) * time.Millisecond; err != nil || asked != nil || d != tcpUserTimeout {
			t.Errorf("%s: TCP_USER_TIMEOUT is %s (errors %v and %v), want %s", name, d, err, asked, tcpUserTimeout)
		}
	}
}

func TestStrangers(t *testing.T) {
	t.Parallel()
	own, err := System().Listen(t.Context(), "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = own.Close() }()
	other, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = other.Close() }()
	f := NewFaults(System(), 1)
	defer func() { _ = f.Close() }()
	got := f.Strangers()
	for l, want := range map[net.Listener]bool{own: false, other: true} {
		if addr := l.Addr().String(); slices.Contains(got, addr) != want {
			t.Errorf("%s is in %q: %v, want %v", addr, got, !want, want)
		}
	}
}
