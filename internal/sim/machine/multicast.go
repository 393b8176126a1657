package machine

import (
	"net/netip"
	"slices"
)

// Interface is the index of a network interface, or 0 for any.
type Interface uint8

// The interfaces of each machine.
const (
	Loopback Interface = iota + 1 // lo
	Ethernet                      // eth0
)

// InterfaceOf returns the interface that has an address, or 0 if the machine does not have it.
func (m *Machine) InterfaceOf(ip netip.Addr) Interface {
	switch {
	case ip.IsLoopback():
		return Loopback
	case m.reachableAt(ip) == m:
		return Ethernet
	}
	return 0
}

// membership says that a socket has joined a multicast group.
type membership struct {
	group netip.Addr
	on    Interface
}

// Join joins or leaves a multicast group on an interface.
func (s *Socket) Join(group netip.Addr, on Interface, joins bool) Errno {
	m := membership{group, on}
	switch i := slices.Index(s.groups, m); {
	case !group.IsMulticast():
		return EINVAL
	case joins && i >= 0:
		return EADDRINUSE
	case joins:
		s.groups = append(s.groups, m)
	case i < 0:
		return EADDRNOTAVAIL
	default:
		s.groups = slices.Delete(s.groups, i, i+1)
	}
	return 0
}

func (s *Socket) hasJoined(group netip.Addr, on Interface) bool {
	return slices.Contains(s.groups, membership{group, on}) || slices.Contains(s.groups, membership{group: group})
}

// ReplyAddress returns the address from which a machine would answer an IPv4 packet that it has received.
func (m *Machine) ReplyAddress(p Packet) netip.Addr {
	switch {
	case !isGroupAddr(p.To.Addr()):
		return p.To.Addr()
	case p.From.Addr().IsLoopback():
		return loopback4
	}
	return m.addr
}
