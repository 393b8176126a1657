package network

import (
	"net"
	"net/netip"
	"strings"
	"testing"
	"time"
)

func TestCheckAddr(t *testing.T) {
	t.Parallel()
	for _, test := range []struct{ addr, want string }{
		{"127.0.0.1:7700", ""},
		{"[::1]:0", ""},
		{"[fe80::1%eth0]:7700", ""},
		{"localhost:7700", ""},
		{":7700", ""},
		{"localhost", "add the port, as in localhost:7700"},
		{"127.0.0.1", "add the port, as in 127.0.0.1:7700"},
		{"7700", "add the host, as in 127.0.0.1:7700"},
		{"::1", "brackets and a port, as in [::1]:7700"},
		{"[::1]", "brackets and a port, as in [::1]:7700"},
		{"::1:7700", "brackets and a port, as in [::1]:7700"},
		{"http://127.0.0.1:7700", "such as 127.0.0.1:7700"},
		{"", "such as 127.0.0.1:7700"},
		{" 127.0.0.1:7700", "such as 127.0.0.1:7700"}, // from a list such as "a:1, b:2"
		{"localhost:http", "a number from 0 to 65535"},
		{"127.0.0.1:65536", "a number from 0 to 65535"},
		{"127.0.0.1:", "a number from 0 to 65535"},
	} {
		err := CheckAddr(test.addr)
		if err == nil && test.want != "" || err != nil && (test.want == "" || !strings.Contains(err.Error(), test.want)) {
			t.Errorf("%q: got %v, want %q", test.addr, err, test.want)
		}
	}
}

// TestPacketsBetweenFamilies sends packets from IPv4 to IPv6 and back.
func TestPacketsBetweenFamilies(t *testing.T) {
	t.Parallel()
	var socks []net.PacketConn
	for _, addr := range []string{"127.0.0.1:0", "[::1]:0", "[::]:0"} {
		c, err := System().ListenPacket(t.Context(), addr)
		if err != nil {
			t.Skip("this machine lacks IPv4 or IPv6: ", err)
		}
		t.Cleanup(func() { _ = c.Close() })
		socks = append(socks, c)
	}
	buf := make([]byte, 10)
	for _, from := range socks {
		for _, to := range socks[:2] {
			if err := to.SetReadDeadline(time.Now().Add(20 * time.Second)); err != nil {
				t.Fatal(err)
			}
			_, err := from.WriteTo([]byte("hello"), to.LocalAddr())
			if err != nil {
				t.Errorf("%s to %s: %v", from.LocalAddr(), to.LocalAddr(), err)
				continue
			}
			if n, _, err := to.ReadFrom(buf); err != nil || string(buf[:n]) != "hello" {
				t.Errorf("%s from %s: got %q, %v; want \"hello\"", to.LocalAddr(), from.LocalAddr(), buf[:n], err)
			}
		}
	}
}

func TestHostNames(t *testing.T) {
	t.Parallel()
	listen, gossip, advertise := "localhost:7801", "localhost:0", "localhost"
	if err := ResolveHosts(t.Context(), nil, &listen, &gossip, &advertise); err != nil {
		t.Fatal(err)
	}
	for _, addr := range []string{listen, gossip} {
		if a, err := netip.ParseAddrPort(addr); err != nil || !a.Addr().IsLoopback() {
			t.Errorf("localhost became %s", addr)
		}
	}
	if a, err := netip.ParseAddr(advertise); err != nil || !a.IsLoopback() {
		t.Errorf("localhost became %s", advertise)
	}
	listen, gossip, advertise = ":0", "[fe80::1%lo]:0", "192.0.2.7"
	if err := ResolveHosts(t.Context(), nil, &listen, &gossip, &advertise); err != nil || listen != ":0" || gossip != "[fe80::1%lo]:0" || advertise != "192.0.2.7" {
		t.Errorf("got %s, %s and %s, error %v; want no change", listen, gossip, advertise, err)
	}
	gossip = "no..name:0" // fails without a DNS query
	err := ResolveHosts(t.Context(), nil, &listen, &gossip, &advertise)
	if err == nil || !strings.HasPrefix(err.Error(), `--gossip: no IP address found for "no..name"`) {
		t.Errorf("got error %v for a host without an address, want \"no IP address found\"", err)
	}
}
