package nat

import (
	"fmt"
	"net/netip"
	"strings"
)

// Reason is why a router drops a packet. Events have it as their field "reason".
type Reason string

// The reasons. A router names the first that applies.
// In the comments, "it" is the packet, and "the peer" is the one behind the router.
const (
	Private   Reason = "private"    // it is addressed to the peer's private address
	Moved     Reason = "moved"      // it is for an earlier address of the router
	Incoming  Reason = "incoming"   // it opens a TCP connection from outside
	Ended     Reason = "ended"      // its mapping was idle for too long, or the router has forgotten it
	OtherPort Reason = "other-port" // the peer has sent UDP to that host, but between other ports
	Unasked   Reason = "unasked"    // the peer has sent no UDP to that host
)

// Reasons has all reasons.
var Reasons = []Reason{Moved, Ended, Incoming, OtherPort, Unasked, Private}

// Packet describes a packet that has reached a router. Routers report all packets that they drop.
// Of those that they let in, they report UDP packets, and the SYN-ACK of a TCP connection.
type Packet struct {
	// Router is the name of the peer behind the router. From and To name the sender and the
	// receiver. Usually the packet comes from outside. From equals Router only if that peer has
	// sent on a TCP connection whose NAT mapping has expired.
	Router, From, To string
	TCP              bool
	// Address is the destination of the packet, as its sender wrote it.
	Address netip.AddrPort
	// Why is "" if the router has let the packet in.
	Why Reason
}

// Protocol returns "tcp" or "udp".
func (p Packet) Protocol() string {
	if p.TCP {
		return "tcp"
	}
	return "udp"
}

// String says in words which packet a router has dropped, and why.
func (p Packet) String() string { return p.What() + ", because " + p.Because() }

// What says which packet a router has dropped.
func (p Packet) What() string {
	return fmt.Sprintf("%s's router dropped %s for %s from %s", p.Router, strings.ToUpper(p.Protocol()), p.Address, p.From)
}

// Because says why the router has dropped the packet.
func (p Packet) Because() string {
	switch p.Why {
	case Private:
		return "that is " + p.Router + "'s private address"
	case Moved:
		return "it had moved to another address"
	case Incoming:
		return "it accepts no connections from outside"
	case Ended:
		return "the mapping had ended"
	case OtherPort:
		return p.Router + " had sent to " + p.From + " only between other ports"
	case Unasked:
		return p.Router + " had sent nothing to that address"
	}
	return string(p.Why) // an unknown reason, from a later version of peerlab
}
