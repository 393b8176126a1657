package kernel

import (
	"errors"
	"net"
	"net/netip"
	"runtime"
	"testing"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/testkit/need"
)

// TestRoutesOfContainers covers an address with a port, and IPv6. Its namespace has no routes, so
// the sends that no rule refuses get another error.
func TestRoutesOfContainers(t *testing.T) {
	t.Parallel()
	runtime.LockOSThread() // the thread ends with the test
	if err := unix.Unshare(unix.CLONE_NEWNET); err != nil {
		t.Skipf("a network namespace needs root: %v", err)
	}
	peers := map[string]netip.AddrPort{network.Bootstrap: netip.MustParseAddrPort("10.0.0.1:7700")}
	need.Provided(t, checkRoutes(peers))
	refused := map[string]bool{"10.0.0.1:7700": true, "10.0.0.1:7701": false} // the second is the coordinator
	lo := &netlink.Device{LinkAttrs: netlink.LinkAttrs{Index: 1}}
	own := &netlink.Addr{IPNet: netlink.NewIPNet(net.ParseIP("fd00::1")), Flags: unix.IFA_F_NODAD}
	if errors.Join(netlink.LinkSetUp(lo), netlink.AddrAdd(lo, own)) == nil { // the kernel has IPv6
		peers[Alias("bob", "fd00::2")], refused["[fd00::2]:80"] = netip.MustParseAddrPort("[fd00::2]:0"), true
	}
	var routes Routes
	for _, rules := range [][]network.Fault{{{Kind: network.Unreachable}}, nil} {
		if err := routes.Set("alice", peers, rules); err != nil {
			t.Fatal(err)
		}
		for addr, want := range refused {
			_, err := net.DialTCP("tcp", nil, net.TCPAddrFromAddrPort(netip.MustParseAddrPort(addr)))
			if errors.Is(err, unix.EHOSTUNREACH) != (want && rules != nil) {
				t.Errorf("with the rules %v: got the error %v", rules, err)
			}
		}
	}
}

// TestNoRouteWithoutItsRule stands in for a kernel without rules, in which the route would replace the default one.
func TestNoRouteWithoutItsRule(t *testing.T) {
	t.Parallel()
	runtime.LockOSThread() // the thread ends with the test
	if err := unix.Unshare(unix.CLONE_NEWNET); err != nil {
		t.Skipf("a network namespace needs root: %v", err)
	}
	n := noRoute{to: netip.MustParseAddrPort("10.0.0.1:0")}
	need.Provided(t, netlink.RuleAdd(n.rule()))
	if n.add() == nil {
		t.Fatal("the kernel has taken the rule twice")
	}
	routes, err := netlink.RouteListFiltered(netlink.FAMILY_V4, &netlink.Route{Table: unreachableTable}, netlink.RT_FILTER_TABLE)
	if err != nil || len(routes) > 0 {
		t.Errorf("got the routes %v and the error %v, want neither", routes, err)
	}
}
