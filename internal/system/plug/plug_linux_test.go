package plug

import (
	"errors"
	"io"
	"net"
	"net/netip"
	"os"
	"runtime"
	"testing"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/testkit/need"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// enter gives the thread of a test a namespace of its own, with these addresses. The thread ends with the test.
func enter(t *testing.T, addrs ...netip.Addr) {
	t.Helper()
	runtime.LockOSThread()
	if err := unix.Unshare(unix.CLONE_NEWNET); err != nil {
		t.Skipf("a network namespace needs root: %v", err)
	}
	need.Kernel[error](t, checkAbort())
	need.Provided(t, Out(nil))
	lo, err := netlink.LinkByName("lo")
	must(t, err)
	must(t, netlink.LinkSetUp(lo))
	for _, a := range addrs {
		must(t, netlink.AddrAdd(lo, &netlink.Addr{IPNet: netlink.NewIPNet(a.AsSlice()), Flags: unix.IFA_F_NODAD}))
	}
}

// connect returns both ends of a connection.
func connect(t *testing.T, from netip.Addr, to netip.AddrPort) (near, far net.Conn) {
	t.Helper()
	l, err := net.ListenTCP("tcp", net.TCPAddrFromAddrPort(to))
	must(t, err)
	defer func() { _ = l.Close() }()
	near, err = net.DialTCP("tcp", net.TCPAddrFromAddrPort(netip.AddrPortFrom(from, 0)), net.TCPAddrFromAddrPort(to))
	must(t, err)
	far, err = l.Accept()
	must(t, err)
	t.Cleanup(func() { _, _ = near.Close(), far.Close() })
	return near, far
}

func wantRead(t *testing.T, c net.Conn, want error) {
	t.Helper()
	patience := time.Minute
	if errors.Is(want, os.ErrDeadlineExceeded) {
		patience = 500 * time.Millisecond // longer than the first retransmission takes
	}
	must(t, c.SetReadDeadline(time.Now().Add(patience)))
	if n, err := c.Read(make([]byte, 1)); !errors.Is(err, want) {
		t.Errorf("read at %s: got %d bytes and the error %v, want %v", c.LocalAddr(), n, err, want)
	}
}

// TestHalfOpen has both machines in one namespace. The connection that is spared shows what happens without Out.
func TestHalfOpen(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct{ self, other, reached, spared string }{
		"IPv4":     {"10.0.0.1", "10.0.0.2:0", "10.0.0.2:80", "10.0.0.3:80"},
		"IPv6":     {"fd00::1", "[fd00::2]:0", "[fd00::2]:80", "[fd00::3]:80"},
		"one port": {"10.0.0.1", "10.0.0.2:80", "10.0.0.2:80", "10.0.0.2:81"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			self, others := netip.MustParseAddr(tt.self), []Other{Host(netip.MustParseAddrPort(tt.other))}
			reached := netip.MustParseAddrPort(tt.reached)
			enter(t, self, reached.Addr(), reached.Addr().Next())
			dying, survivor := connect(t, self, reached)
			spared, coordinator := connect(t, self, netip.MustParseAddrPort(tt.spared))

			must(t, Out(others))
			_, err := dying.Write([]byte("last words"))
			must(t, errors.Join(err, dying.Close(), spared.Close()))
			wantRead(t, coordinator, io.EOF)

			must(t, In(others))
			wantRead(t, survivor, os.ErrDeadlineExceeded)
			_, err = survivor.Write([]byte("hello"))
			must(t, err)
			wantRead(t, survivor, unix.ECONNRESET)
		})
	}
}

// TestNoAnswer checks that a machine does not even refuse a connection until In.
func TestNoAnswer(t *testing.T) {
	t.Parallel()
	self, other := netip.MustParseAddrPort("10.0.0.1:80"), netip.MustParseAddrPort("10.0.0.2:0")
	enter(t, self.Addr(), other.Addr())
	dial := func(patience time.Duration) error {
		d := net.Dialer{LocalAddr: net.TCPAddrFromAddrPort(other), Timeout: patience}
		_, err := d.Dial("tcp", self.String())
		return err
	}
	must(t, Out([]Other{Host(other)}))
	if err, ok := errors.AsType[net.Error](dial(100 * time.Millisecond)); !ok || !err.Timeout() {
		t.Errorf("got the error %v, want a time-out", err)
	}
	must(t, In([]Other{Host(other)}))
	if err := dial(time.Minute); !errors.Is(err, unix.ECONNREFUSED) {
		t.Errorf("got the error %v, want a refusal", err)
	}
}
