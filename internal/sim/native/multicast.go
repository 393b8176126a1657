//go:build linux && amd64

package native

import (
	"cmp"
	"net/netip"

	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/sim/machine"
)

// This file implements the socket options for multicast on a simulated machine. A machine has two
// interfaces: index 1 is the loopback, and index 2 is machine.Ethernet. Index 0 means the default.

var multicastInterface = socketOption{unix.SOL_IP, unix.IP_MULTICAST_IF}

// interfaceAt returns the interface with an index, which may be 0. It fails the system call if
// there is no such interface.
func interfaceAt(index uint32) machine.Interface {
	Require(index <= uint32(machine.Ethernet), unix.ENODEV)
	return machine.Interface(index)
}

// interfaceIn returns the interface that a request names by its index or its address, or 0 if it
// names none. If there is no such interface, it fails the system call with the given errno.
func (p *Process) interfaceIn(r unix.IPMreqn, unknown unix.Errno) machine.Interface {
	if r.Ifindex != 0 || r.Address == [4]byte{} {
		Require(uint32(r.Ifindex) <= uint32(machine.Ethernet), unknown)
		return machine.Interface(r.Ifindex)
	}
	found := p.Machine.InterfaceOf(netip.AddrFrom4(r.Address))
	Require(found != 0, unknown)
	return found
}

// setMembership handles all options that join or leave a group.
func (p *Process) setMembership(s socket, o socketOption, value []byte) int64 {
	var group netip.Addr
	var on machine.Interface
	switch {
	case o.name == unix.MCAST_JOIN_GROUP || o.name == unix.MCAST_LEAVE_GROUP:
		r := decode[struct { // struct group_req
			index, _ uint32
			group    [unix.SizeofSockaddrInet6]byte
		}](value)
		group, on = decodeAddr(r.group).Addr(), interfaceAt(r.index)
		Require(group.Is6() == (o.level == unix.SOL_IPV6), unix.EADDRNOTAVAIL)
	case o.level == unix.SOL_IPV6:
		r := decode[unix.IPv6Mreq](value)
		group, on = netip.AddrFrom16(r.Multiaddr), interfaceAt(r.Interface)
	default:
		r := decode[unix.IPMreqn](value)
		group, on = netip.AddrFrom4(r.Multiaddr), p.interfaceIn(r, unix.ENODEV)
	}
	// If the request names no interface, Linux looks for a route to the group. A simulated machine
	// has none for IPv6, so this fails, and mDNS libraries fall back to IPv4.
	Require(on != 0 || group.Is4(), unix.ENODEV)
	joins := o.name == unix.MCAST_JOIN_GROUP || o.name == unix.IP_ADD_MEMBERSHIP || o.name == unix.IPV6_JOIN_GROUP
	return Status(s.Join(group, cmp.Or(on, machine.Ethernet), joins))
}

// setMulticastInterface stores a struct ip_mreqn. Programs may also pass only an address.
func (p *Process) setMulticastInterface(s socket, o socketOption, value []byte) int64 {
	r := decode[unix.IPMreqn](value)
	if len(value) < unix.SizeofIPMreq {
		r = unix.IPMreqn{Address: decode[[4]byte](value)}
	}
	r.Ifindex = int32(p.interfaceIn(r, unix.EADDRNOTAVAIL))
	return s.keepOption(o, encode(r))
}

func (*Process) getMulticastInterface(s socket, o socketOption) []byte {
	return encode(decode[unix.IPMreqn](s.options[o]).Address)
}

// chooseInterface applies IP_MULTICAST_IF to a packet.
func (p *Process) chooseInterface(s socket, packet *machine.Packet) {
	if !packet.To.Addr().IsMulticast() {
		return
	}
	r := decode[unix.IPMreqn](s.options[multicastInterface])
	packet.Interface = machine.Interface(r.Ifindex)
	if from := netip.AddrFrom4(r.Address); from.IsLoopback() && packet.From.Addr().IsUnspecified() {
		packet.From = netip.AddrPortFrom(from, packet.From.Port())
	}
}
