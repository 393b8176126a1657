//go:build unix

package supervised

import (
	"errors"
	"io"
	"net"
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/testcoord/crew"
)

func TestDial(t *testing.T) {
	t.Parallel()
	m := supervise(t.Context(), t, newLab(t, ""), true)
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	_, port, _ := net.SplitHostPort(l.Addr().String())
	conn, err := m.Dial(t.Context(), "alice:"+port)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = conn.Close() }()
	other, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	_, _ = io.WriteString(other, "bye")
	_, _ = other.Close(), l.Close()
	if got, err := io.ReadAll(conn); string(got) != "bye" || err != nil {
		t.Errorf("got %q and error %v", got, err)
	}
	// A child of another test can keep l open between fork and exec. So dial the client's port, which
	// never listened.
	_, port, _ = net.SplitHostPort(other.RemoteAddr().String())
	_, err = m.Dial(t.Context(), "alice:"+port)
	if failed, ok := errors.AsType[*net.OpError](err); !ok || failed.Op != "dial" || !strings.Contains(err.Error(), "refused") {
		t.Errorf("a closed port: got %v", err)
	}
	if _, err = m.Dial(t.Context(), "other.invalid:1"); !errors.Is(err, crew.ErrNotRun) {
		t.Errorf("another machine, from a restricted supervisor: got %v", err)
	}
}

func TestResetIsNotTheEndOfTheData(t *testing.T) {
	t.Parallel()
	m := supervise(t.Context(), t, newLab(t, ""), true)
	l, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = l.Close() }()
	conn, err := m.Dial(t.Context(), l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = conn.Close() }()
	other, err := l.AcceptTCP()
	if err != nil {
		t.Fatal(err)
	}
	_, _ = other.SetLinger(0), other.Close()
	if _, err := io.ReadAll(conn); err == nil || !strings.Contains(err.Error(), "connection reset by peer") {
		t.Errorf("got error %v, want a reset", err)
	}
}
