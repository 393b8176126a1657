package process

import (
	"fmt"
	"net"
	"net/netip"
	"testing"

	"peerlab.example/peerlab/internal/network"
)

func TestNameOfAPeerReachesThatPeer(t *testing.T) {
	t.Parallel()
	l := &loopback{ip: network.Loopback(), ports: map[string]int{}}
	for _, name := range []string{"alice", "bob"} {
		server, err := net.Listen("tcp", net.JoinHostPort(l.ip, "0"))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = server.Close() })
		l.ports[name] = int(netip.MustParseAddrPort(server.Addr().String()).Port())
	}
	conn, err := l.Dial(t.Context(), "alice", fmt.Sprint("bob:", l.ports["alice"]))
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = conn.Close() }()
	if got, want := int(netip.MustParseAddrPort(conn.RemoteAddr().String()).Port()), l.ports["bob"]; got != want {
		t.Errorf("got port %d, want %d", got, want)
	}
}
