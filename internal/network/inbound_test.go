package network

import (
	"fmt"
	"net"
	"testing"
	"testing/synctest"
)

// crowded is a server at bob with room for eight connections. It echoes each byte.
type crowded struct {
	t      *testing.T
	memory *Memory
	addr   string
	limit  *inboundLimiter
}

func newCrowded(t *testing.T) *crowded {
	m := NewMemory()
	l, err := m.Host(bob).Listen(t.Context(), bob+":0")
	if err != nil {
		t.Fatal(err)
	}
	s := &crowded{t: t, memory: m, addr: l.Addr().String(), limit: newInboundLimiter(8)}
	l = s.limit.listen(l)
	t.Cleanup(func() { _ = l.Close() })
	go func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			go func() {
				defer c.Close()
				b := make([]byte, 1)
				for {
					if _, err := c.Read(b); err != nil {
						return
					}
					_, _ = c.Write(b)
				}
			}()
		}
	}()
	return s
}

func (s *crowded) dial(from string) net.Conn {
	s.t.Helper()
	c, err := s.memory.Host(from).Dial(s.t.Context(), RPC, s.addr)
	if err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(func() { _ = c.Close() })
	synctest.Wait() // until the server has accepted it
	return c
}

// asks reports whether the server answers on a connection.
func asks(c net.Conn) bool {
	b := []byte("?")
	_, err := c.Write(b)
	if err == nil {
		_, err = c.Read(b)
	}
	synctest.Wait()
	return err == nil
}

func TestInboundIdle(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newCrowded(t)
		quiet := s.dial(alice)
		if !asks(quiet) {
			t.Fatal("no answer, although there is room for more connections")
		}
		for range 100 {
			s.dial(alice) // from the same address, and silent
		}
		if !asks(quiet) {
			t.Error("an active connection was closed before the silent ones")
		}
		if !asks(s.dial(alice)) {
			t.Error("a newcomer gets no answer")
		}
		if n := len(s.limit.open); n != 8 {
			t.Errorf("%d connections are open, want 8", n)
		}
	})
}

// A newcomer gets an answer even if attackers connect and talk before its first packet arrives.
func TestInboundNewcomer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newCrowded(t)
		for range 20 {
			asks(s.dial(alice))
		}
		newcomer := s.dial(alice)
		asks(s.dial(alice))
		if !asks(newcomer) {
			t.Error("a newcomer gets no answer")
		}
	})
}

func TestInboundLargestSource(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newCrowded(t)
		others := []net.Conn{s.dial("10.0.0.8"), s.dial("10.0.0.8"), s.dial("10.0.0.9")}
		for _, c := range others {
			asks(c)
		}
		for range 100 {
			asks(s.dial(alice))
		}
		for i, c := range others {
			if !asks(c) {
				t.Errorf("connection %d of others was closed", i)
			}
		}
	})
}

// Silent connections from one address do not displace active peers that share another address.
func TestInboundIdleSource(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newCrowded(t)
		var peers []net.Conn
		for range 5 {
			peers = append(peers, s.dial(alice))
			asks(peers[len(peers)-1])
		}
		for range 100 {
			s.dial("10.0.0.9")
		}
		for i, c := range peers {
			if !asks(c) {
				t.Errorf("the connection of peer %d was closed", i)
			}
		}
	})
}

func TestInboundClosed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newCrowded(t)
		first := s.dial(alice)
		for range 100 {
			_ = s.dial(alice).Close()
			synctest.Wait()
		}
		if !asks(first) || len(s.limit.open) != 1 {
			t.Errorf("%d connections are counted, want 1", len(s.limit.open))
		}
	})
}

func TestSource(t *testing.T) {
	t.Parallel()
	for addr, want := range map[string]string{
		"192.0.2.1:9":           "192.0.2.1",
		"[::ffff:192.0.2.1]:9":  "192.0.2.1",
		"[2001:db8:1:2:3::4]:9": "2001:db8:1:2::/64",
		"[fe80::1%eth0]:9":      "fe80::/64",
		"[::1]:9":               "::1",
		"bufconn":               "bufconn",
	} {
		if got := Source(addr); got != want {
			t.Errorf("%s: %q, want %q", addr, got, want)
		}
	}
}

// BenchmarkInboundRead compares Read with and without the limit.
func BenchmarkInboundRead(b *testing.B) {
	limit := newInboundLimiter(2)
	for _, c := range []net.Conn{sink{}, &inboundConn{Conn: sink{}, limit: limit}} {
		b.Run(fmt.Sprintf("%T", c), func(b *testing.B) {
			buf := make([]byte, 1000)
			for b.Loop() {
				_, _ = c.Read(buf)
			}
		})
	}
}
