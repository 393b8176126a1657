// Package nat describes routers with network address translation, and why they drop packets. The
// simulation and package netns build such routers, and report each Packet.
//
//	var l nat.DropLog
//	l.Add(now, nat.Packet{Router: "alice", From: "bob", To: "alice", Address: at, Why: nat.Unasked})
//	for _, b := range l.Blocked() {
//		fmt.Println(b) // alice's router dropped UDP for … from bob, because alice had sent nothing to that address
//	}
package nat

import (
	"net/netip"
	"time"
)

// Kind says how a router maps and filters UDP. No kind accepts a TCP connection from outside.
type Kind string

// The kinds of routers, with the terms of RFC 4787.
const (
	Open   Kind = "open"   // endpoint-independent mapping and filtering
	Home   Kind = "home"   // endpoint-independent mapping, address-and-port-dependent filtering
	Strict Kind = "strict" // address-and-port-dependent mapping and filtering
)

// Router does NAT between one peer and all others. The peer keeps its address, which only the
// coordinator can reach. Faults of the network happen outside of the router.
type Router struct {
	Peer string
	Kind Kind
	// Idle is the time after which a mapping without packets ends, for UDP and TCP. It has whole seconds.
	Idle time.Duration
}

// Action is what can happen to a router, as suites write it.
type Action string

// The actions.
const (
	Forget Action = "forget" // all mappings end
	Move   Action = "move"   // like Forget, and the router gets a new address
)

// DefaultIdle is the shortest time that RFC 4787 allows for Router.Idle.
const DefaultIdle = 2 * time.Minute

// PublicAddrs has the public addresses of all routers.
var PublicAddrs = netip.MustParsePrefix("100.64.0.0/10")

// PublicAddr returns the address of a peer's router after it has changed its address moves times.
// It has the last two bytes of the peer's own address, so faults can recognize the peer. After 64
// moves, addresses repeat.
func PublicAddr(own netip.Addr, moves int) netip.Addr {
	b := own.As4()
	return netip.AddrFrom4([4]byte{100, byte(64 + moves%64), b[2], b[3]})
}
