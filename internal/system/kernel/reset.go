package kernel

import (
	"net/netip"
	"strings"

	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/system/plug"
)

// Reset resets one TCP connection of the peer self in this network namespace, among those that the
// fault r selects. key decides which. peers has the address of each peer by name, with port 0 if
// any port belongs to it. Reset returns the name of the other end, or "" if r selects none. The
// other end gets ECONNRESET, and this one ECONNABORTED.
func Reset(self string, peers map[string]netip.AddrPort, r network.Fault, key uint64) (other string, err error) {
	sockets, err := plug.Established()
	if err != nil {
		return "", err
	}
	names := map[netip.AddrPort]string{}
	for key, at := range peers {
		// A further address of a peer has the key NAME/ADDRESS.
		names[netip.AddrPortFrom(at.Addr().Unmap(), at.Port())], _, _ = strings.Cut(key, "/")
	}
	var open []network.Connection
	for _, s := range sockets {
		c := network.Connection{Other: names[s.Remote], Channel: network.RPC, Reset: s.Abort}
		if c.Other == "" {
			c.Other = names[netip.AddrPortFrom(s.Remote.Addr(), 0)]
		}
		if s.LocalPort == GossipPort || s.Remote.Port() == GossipPort {
			c.Channel = network.Streams
		}
		open = append(open, c)
	}
	return r.ResetOne(self, open, key)
}
