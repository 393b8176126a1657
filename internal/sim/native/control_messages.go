//go:build linux && amd64

package native

import (
	"bytes"
	"net/netip"

	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/sim/machine"
)

// controlMessage is ancillary data of sendmsg or recvmsg; see cmsg(3). Its level and type are
// stored as a socketOption, because most have the numbers of the option with the same meaning.
type controlMessage struct {
	socketOption
	data []byte
}

func (c controlMessage) String() string {
	if c.level == unix.SOL_SOCKET {
		return controlNames.of(uint64(c.name))
	}
	return c.socketOption.String()
}

// readControl parses the control messages in a buffer of the guest.
func (p *Process) readControl(at, size uint64) (all []controlMessage) {
	const most = 1 << 17 // net.core.optmem_max
	Require(size <= most, unix.ENOBUFS)
	for b := bytes.Clone(p.ReadBytes(at, size)); len(b) >= unix.SizeofCmsghdr; {
		h, data, rest, err := unix.ParseOneSocketControlMessage(b)
		Require(err == nil, unix.EINVAL)
		all, b = append(all, controlMessage{socketOption{h.Level, h.Type}, data}), rest
	}
	return all
}

// writeControl writes control messages into a buffer of the guest with room bytes. It returns the
// bytes that it has used, and MSG_CTRUNC if they did not all fit.
func (p *Process) writeControl(at, room uint64, all []controlMessage) (size, flags uint64) {
	var b []byte
	for _, c := range all {
		left := int(min(room-uint64(len(b)), maxTransfer))
		if left < unix.CmsgLen(len(c.data)) || at == 0 {
			flags = unix.MSG_CTRUNC
		}
		if left < unix.SizeofCmsghdr || at == 0 {
			break
		}
		entry := make([]byte, min(left, unix.CmsgSpace(len(c.data))))
		length := min(left, unix.CmsgLen(len(c.data)))
		copy(entry, encode(unix.Cmsghdr{Len: uint64(length), Level: c.level, Type: c.name}))
		copy(entry[unix.SizeofCmsghdr:], c.data)
		b = append(b, entry...)
	}
	p.Poke(at, b)
	return uint64(len(b)), flags
}

// controlMessagesFor returns the control messages that come with a received packet, in the order of
// Linux. Each is present only if a socket option, such as IP_RECVTTL, asks for it.
func (p *Process) controlMessagesFor(s socket, packet machine.Packet) (all []controlMessage) {
	to := packet.To.Addr()
	if len(s.options) == 0 || !to.IsValid() {
		return nil
	}
	add := func(level, wantedBy, name int32, data []byte) {
		if s.options.number(socketOption{level, wantedBy}) != 0 {
			all = append(all, controlMessage{socketOption{level, name}, data})
		}
	}
	hops := encode(int32(packet.Hops))
	info6 := unix.Inet6Pktinfo{Addr: to.As16(), Ifindex: uint32(packet.Interface)}
	add(unix.SOL_IPV6, unix.IPV6_RECVPKTINFO, unix.IPV6_PKTINFO, encode(info6))
	if to.Is6() {
		add(unix.SOL_IPV6, unix.IPV6_RECVHOPLIMIT, unix.IPV6_HOPLIMIT, hops)
		add(unix.SOL_IPV6, unix.IPV6_RECVTCLASS, unix.IPV6_TCLASS, encode(int32(packet.Class)))
		return all
	}
	info := unix.Inet4Pktinfo{Ifindex: int32(packet.Interface), Spec_dst: p.Machine.ReplyAddress(packet).As4(), Addr: to.As4()}
	add(unix.SOL_IP, unix.IP_PKTINFO, unix.IP_PKTINFO, encode(info))
	add(unix.SOL_IP, unix.IP_RECVTTL, unix.IP_TTL, hops)
	add(unix.SOL_IP, unix.IP_RECVTOS, unix.IP_TOS, []byte{packet.Class})
	return all
}

// applyControl applies a control message to a packet that a program sends. Like Linux, it skips the
// messages for the other version of IP.
func (p *Process) applyControl(c controlMessage, packet *machine.Packet) {
	isIPv6, value := packet.To.Addr().Is6(), decode[int32](c.data)
	matchesVersion := isIPv6 == (c.level == unix.SOL_IPV6)
	switch c.socketOption {
	case socketOption{unix.SOL_IPV6, unix.IPV6_PKTINFO}:
		info := decode[unix.Inet6Pktinfo](c.data)
		p.chooseSource(packet, netip.AddrFrom16(info.Addr).Unmap(), info.Ifindex)
	case socketOption{unix.SOL_IP, unix.IP_PKTINFO}:
		if info := decode[unix.Inet4Pktinfo](c.data); !isIPv6 {
			p.chooseSource(packet, netip.AddrFrom4(info.Spec_dst), uint32(info.Ifindex))
		}
	case socketOption{unix.SOL_IP, unix.IP_TOS}, socketOption{unix.SOL_IPV6, unix.IPV6_TCLASS}:
		if value >= 0 && matchesVersion {
			packet.Class = uint8(value)
		}
	case socketOption{unix.SOL_IP, unix.IP_TTL}, socketOption{unix.SOL_IPV6, unix.IPV6_HOPLIMIT}:
		if value >= 0 && matchesVersion {
			packet.Hops = uint8(value)
			p.warnOfLowTTL(c.socketOption, value)
		}
	default:
		p.Ignores(c.String()) // records the unsupported feature for the user
	}
}

// chooseSource sets the source address of a packet, and the interface through which it leaves. An
// unspecified address or the index 0 keeps the default.
func (p *Process) chooseSource(packet *machine.Packet, from netip.Addr, index uint32) {
	if index != 0 {
		packet.Interface = interfaceAt(index)
	}
	if !from.IsUnspecified() {
		Require(p.Machine.InterfaceOf(from) != 0, unix.ENETUNREACH)
		packet.From = netip.AddrPortFrom(from, packet.From.Port())
	}
}
