// Package plug makes a network namespace behave like a machine without power: it answers nothing, and
// afterwards it knows none of its connections. The process needs NET_ADMIN.
//
//	others := []plug.Other{{Net: netip.MustParsePrefix("10.0.0.4/32")}}
//	err := plug.Out(others)
//	… // kill the programs; the others do not see their connections end
//	err = plug.In(others)
//
// The package has a table of nftables to itself, so network faults begin and end independently.
// With Established, it also ends single connections.
package plug

import "net/netip"

// Other selects the machines that notice the silence. Traffic with all remaining addresses goes on.
type Other struct {
	Net netip.Prefix
	// Port is their TCP port, or 0 for all traffic.
	Port uint16
}

// Host selects the machine at an address. Its port may be 0.
func Host(at netip.AddrPort) Other {
	addr := at.Addr().Unmap()
	return Other{netip.PrefixFrom(addr, addr.BitLen()), at.Port()}
}

// Socket is one end of a TCP connection.
type Socket struct {
	LocalPort uint16
	Remote    netip.AddrPort
	// Abort ends the connection, and sends a reset to the other end. Call it in the socket's namespace.
	Abort func() error
}
