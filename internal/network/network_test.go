package network

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"os"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"

	"peerlab.example/peerlab/internal/testkit/need"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

const (
	alice = "10.0.0.1"
	bob   = "10.0.0.2"
)

// pair returns both ends of a connection from alice to bob.
func pair(t *testing.T, m *Memory) (near, far net.Conn) {
	t.Helper()
	l, err := m.Host(bob).Listen(t.Context(), bob+":0")
	if err != nil {
		t.Fatal(err)
	}
	near, err = m.Host(alice).Dial(t.Context(), RPC, l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	far, err = l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _, _, _ = near.Close(), far.Close(), l.Close() })
	return near, far
}

// networks runs f with each implementation and an IP address to listen on.
func networks(t *testing.T, f func(t *testing.T, n Network, ip string)) {
	t.Helper()
	t.Parallel()
	t.Run("system", func(t *testing.T) { f(t, System(), "127.0.0.1") })
	t.Run("memory", func(t *testing.T) { f(t, NewMemory().Host(alice), alice) })
}

func TestPackets(t *testing.T) {
	networks(t, func(t *testing.T, n Network, ip string) {
		if n == System() {
			need.Unix(t, "datagram truncation")
		}
		a, err := n.ListenPacket(t.Context(), ip+":0")
		if err != nil {
			t.Fatal(err)
		}
		b, err := n.ListenPacket(t.Context(), ip+":0")
		if err != nil {
			t.Fatal(err)
		}
		to, err := net.ResolveUDPAddr("udp", b.LocalAddr().String())
		if err != nil {
			t.Fatal(err)
		}
		if _, err := a.WriteTo([]byte("hello"), to); err != nil {
			t.Fatal(err)
		}
		buf := make([]byte, 3) // too short, so the rest of the packet is dropped
		got, from, err := b.ReadFrom(buf)
		if err != nil || string(buf[:got]) != "hel" || from.String() != a.LocalAddr().String() {
			t.Errorf("got %q from %v, error %v; want \"hel\" from the first socket", buf[:got], from, err)
		}
		_ = b.SetReadDeadline(time.Now().Add(-time.Second))
		if _, _, err := b.ReadFrom(buf); !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("read after the deadline: got %v, want os.ErrDeadlineExceeded", err)
		}
		_ = b.Close()
		if _, _, err := b.ReadFrom(buf); !errors.Is(err, net.ErrClosed) {
			t.Errorf("read after Close: got %v, want net.ErrClosed", err)
		}
		if _, err := a.WriteTo([]byte("to nobody"), to); err != nil {
			t.Errorf("send to a port that was closed: %v", err)
		}
		_ = a.Close()
		if _, err := a.WriteTo([]byte("x"), to); !errors.Is(err, net.ErrClosed) {
			t.Errorf("send after Close: got %v, want net.ErrClosed", err)
		}
	})
}

func TestStreams(t *testing.T) {
	networks(t, func(t *testing.T, n Network, ip string) {
		l, err := n.Listen(t.Context(), ip+":0")
		if err != nil {
			t.Fatal(err)
		}
		defer l.Close()
		if _, err := n.Listen(t.Context(), l.Addr().String()); !isErrno(err, syscall.EADDRINUSE) {
			t.Errorf("listen on a port in use: got %v, want EADDRINUSE", err)
		}
		sent := bytes.Repeat([]byte("0123456789"), 1<<17) // more than fits into a buffer
		go func() {
			c, err := n.Dial(context.Background(), Streams, l.Addr().String())
			if err != nil {
				t.Error(err)
				return
			}
			if _, err := c.Write(sent); err != nil {
				t.Error(err)
			}
			_ = c.Close()
		}()
		c, err := l.Accept()
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		got, err := io.ReadAll(c)
		if err != nil || !bytes.Equal(got, sent) {
			t.Errorf("got %d of %d bytes, error %v", len(got), len(sent), err)
		}
		_ = l.Close()
		if _, err := l.Accept(); !errors.Is(err, net.ErrClosed) {
			t.Errorf("accept after Close: got %v, want net.ErrClosed", err)
		}
		if _, err := n.Dial(t.Context(), Streams, l.Addr().String()); !Refused(err) {
			t.Errorf("dial a closed port: got %v, want ECONNREFUSED", err)
		}
	})
}

func TestStreamDeadlines(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		near, _ := pair(t, NewMemory())
		isTimeout := func(what string, err error, after time.Duration, since time.Time) {
			t.Helper()
			var ne net.Error
			if !errors.As(err, &ne) || !ne.Timeout() || time.Since(since) != after {
				t.Errorf("%s: %v after %s, want a timeout after %s", what, err, time.Since(since), after)
			}
		}
		start := time.Now()
		_ = near.SetReadDeadline(start.Add(time.Second))
		_, err := near.Read(make([]byte, 1))
		isTimeout("read", err, time.Second, start)
		_, err = near.Read(make([]byte, 1))
		isTimeout("read again", err, time.Second, start)

		start = time.Now()
		_ = near.SetDeadline(start.Add(time.Hour))
		go func() {
			<-time.After(time.Second)
			_ = near.SetDeadline(start.Add(2 * time.Second)) // also applies to the waiting Write
		}()
		_, err = near.Write(make([]byte, window+1))
		isTimeout("write", err, 2*time.Second, start)
	})
}

func TestKill(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := NewMemory()
		before := m.Host(bob)
		near, far := pair(t, m)
		b, err := before.ListenPacket(t.Context(), bob+":7000")
		if err != nil {
			t.Fatal(err)
		}
		if _, err := far.Write([]byte("last words")); err != nil {
			t.Fatal(err)
		}
		m.Kill(bob)
		if _, err := near.Read(make([]byte, 1)); !errors.Is(err, syscall.ECONNRESET) {
			t.Errorf("read from a killed host: got %v, want ECONNRESET", err)
		}
		if _, err := near.Write([]byte("x")); !errors.Is(err, syscall.EPIPE) {
			t.Errorf("write to a killed host: got %v, want EPIPE", err)
		}
		if _, _, err := b.ReadFrom(nil); !errors.Is(err, net.ErrClosed) {
			t.Errorf("read on a killed host: got %v, want net.ErrClosed", err)
		}
		if _, err := before.Dial(t.Context(), RPC, alice+":1"); !errors.Is(err, errKilled) {
			t.Errorf("dial on a killed host: got %v, want errKilled", err)
		}
		if _, err := before.Listen(t.Context(), bob+":0"); !errors.Is(err, errKilled) {
			t.Errorf("listen on a killed host: got %v, want errKilled", err)
		}
		again, err := m.Host(bob).ListenPacket(t.Context(), bob+":7000")
		if err != nil {
			t.Fatalf("listen after the host started again: %v", err)
		}
		_ = again.Close()
	})
}

// TestDialDuringKill dials when Kill has ended the processes, but not closed their listeners yet. Nobody
// would ever close such a connection.
func TestDialDuringKill(t *testing.T) {
	t.Parallel()
	m := NewMemory()
	l, err := m.Host(bob).Listen(t.Context(), bob+":1")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	m.host(bob).kill()
	if _, err := m.Host(alice).Dial(t.Context(), RPC, bob+":1"); !Refused(err) {
		t.Errorf("got error %v, want ECONNREFUSED", err)
	}
}

func TestPacketQueueOverflow(t *testing.T) {
	t.Parallel()
	m := NewMemory()
	a, _ := m.Host(alice).ListenPacket(t.Context(), ":0")
	b, _ := m.Host(bob).ListenPacket(t.Context(), ":0")
	defer a.Close()
	defer b.Close()
	for range maxUnread + 5 {
		_, _ = a.WriteTo([]byte("x"), b.LocalAddr())
	}
	_ = b.SetReadDeadline(time.Now().Add(time.Minute))
	for range maxUnread {
		if _, _, err := b.ReadFrom(make([]byte, 1)); err != nil {
			t.Fatal(err)
		}
	}
	_ = b.SetReadDeadline(time.Now().Add(time.Millisecond))
	if _, _, err := b.ReadFrom(make([]byte, 1)); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("read after %d packets: got %v, want os.ErrDeadlineExceeded", maxUnread, err)
	}
}

func TestListenerClosedWithConnectionsWaiting(t *testing.T) {
	t.Parallel()
	m := NewMemory()
	l, err := m.Host(bob).Listen(t.Context(), bob+":0")
	if err != nil {
		t.Fatal(err)
	}
	c, err := m.Host(alice).Dial(t.Context(), RPC, l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	_ = l.Close()
	if _, err := c.Read(make([]byte, 1)); err == nil {
		t.Error("no error from a connection that was never accepted")
	}
}

func TestBadAddresses(t *testing.T) {
	t.Parallel()
	h := NewMemory().Host(alice)
	for _, addr := range []string{"", "nonsense", bob + ":0"} {
		if _, err := h.Listen(t.Context(), addr); err == nil {
			t.Errorf("listen on %q: no error", addr)
		}
		if _, err := h.ListenPacket(t.Context(), addr); err == nil {
			t.Errorf("listen for packets on %q: no error", addr)
		}
	}
	if _, err := h.Dial(t.Context(), RPC, "nonsense"); err == nil {
		t.Error("dialled an invalid address")
	}
}

func TestHostsForgetClosedPipes(t *testing.T) {
	t.Parallel()
	m := NewMemory()
	l, err := m.Host(bob).Listen(t.Context(), ":1")
	if err != nil {
		t.Fatal(err)
	}
	for range 100 {
		near, err := m.Host(alice).Dial(t.Context(), RPC, l.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		far, _ := l.Accept()
		_, _ = near.Close(), far.Close()
	}
	if n := len(m.carrier.pipes[alice]); n == 0 || n > 10 {
		t.Errorf("the host lists %d pipes, want only the latest few", n)
	}
}
