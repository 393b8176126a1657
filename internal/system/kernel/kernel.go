package kernel

import "net/netip"

// GossipPort is the TCP port of the channel streams. All other TCP counts as rpc, and UDP as packets.
const GossipPort = 7946

// Device is the network interface of one peer. The zero value is ready to use. Call its methods in
// the peer's network namespace, one at a time.
type Device struct {
	// Name names the interface. If it is empty, the interface is the one with the peer's address.
	Name string
	// Ignored has the bits of an IPv4 address that do not tell peers apart.
	Ignored uint32

	installed
}

// Routes removes routes, so that the sends of one peer fail; see network.Unreachable. Its Device
// drops the rest. The zero value is ready to use. Call its methods in the network namespace of the
// peer's programs, one at a time.
type Routes struct{ missing map[noRoute]bool }

// noRoute is a rule of the kernel that finds no route to an address for some traffic.
type noRoute struct {
	to      netip.AddrPort // with a port only for a bootstrap service that injects no faults
	traffic int            // an index of selectors
}

// Alias returns the key in the peers of Set for a further address of a peer. No name has a slash.
func Alias(peer, address string) string { return peer + "/" + address }
