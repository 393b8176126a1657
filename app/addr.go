package app

import (
	"fmt"
	"net"
	"strings"
)

// MaxPacket is the largest packet of Peer.ListenPacket in bytes.
const MaxPacket = 60_000

// Addr is the address of a service at a member of the group, such as ada/raft. An address that has
// the member's name, and not its ID, stays valid when the member restarts.
type Addr struct {
	// Member is the member's name or ID. The addresses that a peer reports have names, or IDs if
	// the peer runs without membership.
	Member string
	// Service is the name that the application gave to Peer.Listen or Peer.ListenPacket.
	Service string
}

var _ net.Addr = Addr{}

// Network implements net.Addr.
func (Addr) Network() string { return "peerlab" }

// String returns the address as member/service.
func (a Addr) String() string { return a.Member + "/" + a.Service }

// ParseAddr parses the result of Addr.String.
func ParseAddr(s string) (Addr, error) {
	i := strings.LastIndexByte(s, '/') // member names may contain a slash, services cannot
	if i <= 0 || i == len(s)-1 {
		return Addr{}, fmt.Errorf("%q is not an address; expected member/service, such as ada/raft", s)
	}
	return Addr{Member: s[:i], Service: s[i+1:]}, nil
}
