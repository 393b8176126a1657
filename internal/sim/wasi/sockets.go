package wasi

import (
	"encoding/binary"
	"net/netip"

	"peerlab.example/peerlab/internal/sim/machine"
)

// socketFunctions has the host functions through which a simulated program's modified package net
// uses sockets. A string such as "iii" has one letter for each parameter of 32 bits.
var socketFunctions = map[string]hostFunction{
	"address":    {"i", (*instance).address},
	"socket":     {"i", (*instance).socket},
	"bind":       {"iii", onSocket((*instance).bind, errnos[machine.EBADF])},
	"status":     {"i", onSocket((*instance).status, errnos[machine.EBADF])},
	"set_option": {"iiii", onSocket((*instance).setOption, errnos[machine.ENOTSOCK])},
	"get_option": {"iiii", onSocket((*instance).getOption, errnos[machine.ENOTSOCK])},
	"join":       {"iii", onSocket((*instance).join, errnos[machine.ENOTSOCK])},
	"dropped_by": {"iii", (*instance).droppedBy},
	"accept":     {"ii", onSocket((*instance).accept, sizeOrErrno(0, machine.EBADF))},
	"receive":    {"iiii", onSocket((*instance).receive, sizeOrErrno(0, machine.EBADF))},
	"send":       {"iiii", onSocket((*instance).send, sizeOrErrno(0, machine.EBADF))},
}

// onSocket returns a host function whose first parameter is the descriptor of a socket. It passes
// that socket to do, with all parameters. If there is no such socket, it returns missing.
func onSocket(do func(*instance, *machine.Socket, []uint64) uint64, missing uint64) func(*instance, []uint64) uint64 {
	return func(p *instance, arg []uint64) uint64 {
		if s := p.Socket(int32(arg[0])); s != nil {
			return do(p, s, arg)
		}
		return missing
	}
}

// addrSize is the size of an address in the program's memory: IPv6 and port, big-endian.
const addrSize = 18

func (p *instance) readAddr(at uint64) netip.AddrPort {
	if at == 0 {
		return netip.AddrPort{}
	}
	b := p.bytes(at, addrSize)
	return netip.AddrPortFrom(netip.AddrFrom16([16]byte(b)).Unmap(), binary.BigEndian.Uint16(b[16:]))
}

func (p *instance) writeAddrs(at uint64, all ...netip.AddrPort) {
	for i, a := range all {
		b, ip := p.bytes(at+uint64(i)*addrSize, addrSize), a.Addr().As16()
		copy(b, ip[:])
		binary.BigEndian.PutUint16(b[16:], a.Port())
	}
}

// address writes the address of this machine.
func (p *instance) address(arg []uint64) uint64 {
	out := arg[0]
	p.writeAddrs(out, netip.AddrPortFrom(p.Machine.Address(), 0))
	return 0
}

func (p *instance) socket(arg []uint64) uint64 {
	protocol := machine.Protocol(arg[0])
	return uint64(p.NewSocket(protocol))
}

// bind gives a socket the first of two addresses. The socket then connects to the second one, or listens.
// bind overwrites both addresses with those that the socket now has.
func (p *instance) bind(s *machine.Socket, arg []uint64) uint64 {
	const backlog = 128 // SOMAXCONN
	addrs, connects := arg[1], arg[2] != 0
	if errno := s.Bind(p.readAddr(addrs)); errno != 0 {
		return errnos[errno]
	}
	if connects {
		s.Connect(p.readAddr(addrs + addrSize))
	} else {
		s.Listen(backlog)
	}
	p.writeAddrs(addrs, s.Local(), s.Remote())
	return 0
}

func (*instance) status(s *machine.Socket, _ []uint64) uint64 { return errnos[s.Status()] }

// accept returns the next connection of a listener, and writes its two addresses.
func (p *instance) accept(s *machine.Socket, arg []uint64) uint64 {
	out := arg[1]
	fd, errno := p.Accept(s)
	if c := p.Socket(fd); c != nil {
		p.writeAddrs(out, c.Local(), c.Remote())
	}
	return sizeOrErrno(int(fd), errno)
}

func (p *instance) receive(s *machine.Socket, arg []uint64) uint64 {
	buffer, senderAt := p.bytes(arg[1], arg[2]), arg[3]
	n, from, errno := s.Receive(buffer)
	if from.IsValid() && senderAt != 0 {
		p.writeAddrs(senderAt, from)
	}
	return sizeOrErrno(n, errno)
}

func (p *instance) send(s *machine.Socket, arg []uint64) uint64 {
	data, to := p.bytes(arg[1], arg[2]), p.readAddr(arg[3])
	return sizeOrErrno(s.Send(data, to))
}

func (*instance) sockShutdown(s *machine.Socket, arg []uint64) uint64 {
	const reads, writes = 1, 2
	how := arg[1]
	return errnos[s.Shutdown(how&reads != 0, how&writes != 0)]
}

func (*instance) setOption(s *machine.Socket, arg []uint64) uint64 {
	level, name, value := int32(arg[1]), int32(arg[2]), int32(arg[3])
	return errnos[s.SetOption(level, name, value)]
}

func (p *instance) getOption(s *machine.Socket, arg []uint64) uint64 {
	const solSocket, soError = 1, 4
	level, name, out := int32(arg[1]), int32(arg[2]), arg[3]
	if level == solSocket && name == soError {
		return p.put32(out, int(errnos[s.TakeError()]), 0)
	}
	value, errno := s.Option(level, name)
	return p.put32(out, int(value), errno)
}

func (p *instance) join(s *machine.Socket, arg []uint64) uint64 {
	group, joins := netip.AddrFrom4([4]byte(p.bytes(arg[1], 4))), arg[2] != 0
	return errnos[s.Join(group, 0, joins)]
}

// droppedBy writes the JSON of the injected fault that has dropped the latest packet from a port.
// It returns the full length of that JSON, or 0 if there is no such fault.
func (p *instance) droppedBy(arg []uint64) uint64 {
	port, buffer := uint16(arg[0]), p.bytes(arg[1], arg[2])
	text := p.DroppedBy(port, len(buffer))
	copy(buffer, text)
	return uint64(len(text))
}
