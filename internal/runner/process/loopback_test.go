package process

import (
	"fmt"
	"net"
	"net/netip"
	"testing"

	"peerlab.example/peerlab/internal/testcoord/crew"
)

func TestNameOfAPeerReachesThatPeer(t *testing.T) {
	t.Parallel()
	l, err := newLoopback([]string{"alice", "bob"}, false)
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"alice", "bob"} {
		server, err := net.Listen("tcp", net.JoinHostPort(l.ip, "0"))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = server.Close() })
		port := int(netip.MustParseAddrPort(server.Addr().String()).Port())
		l.addresses[l.current[name]] = crew.Addresses{Host: l.ip, Port: port}
	}
	conn, err := l.Dial(t.Context(), "alice", fmt.Sprint("bob:", l.port("alice")))
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = conn.Close() }()
	if got, want := int(netip.MustParseAddrPort(conn.RemoteAddr().String()).Port()), l.port("bob"); got != want {
		t.Errorf("got port %d, want %d", got, want)
	}
}
