package kernel

import "net/netip"

// GossipPort is the TCP port by which the kernel recognizes the fault channel "streams". All other
// TCP counts as the channel "rpc", and UDP as "packets".
const GossipPort = 7946

// Device is the network interface of one peer, on which Set injects that peer's network faults. The
// zero value is ready to use. Call its methods in the peer's network namespace, one at a time.
type Device struct {
	// Name names the interface. If it is empty, the interface is the one with the peer's address.
	Name string
	// Ignored is a mask of the bits of an IPv4 address that filters ignore when they identify a
	// peer. So one peer can have several addresses that differ only in those bits.
	Ignored uint32

	installed
}

// Routes injects the fault "unreachable": it takes away routes, so that one peer's sends fail at
// once with EHOSTUNREACH. The peer's Device drops the packets that still arrive. The zero value is
// ready to use. Call its methods in the network namespace of the peer's programs, one at a time.
type Routes struct{ missing map[noRoute]bool }

// noRoute is a routing policy rule that makes an address unreachable for some traffic.
type noRoute struct {
	to      netip.AddrPort // with a port only for a bootstrap service that injects no faults
	traffic int            // which protocols and ports; an index of the table selectors
}

// Alias returns the key under which a further address of a peer goes into the map that Device.Set
// takes. The key cannot clash with a peer's name, because no name has a slash.
func Alias(peer, address string) string { return peer + "/" + address }
