//go:build linux && amd64

package native

import (
	"bytes"
	"net/netip"
	"slices"

	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/sim/machine"
)

// This file answers the NETLINK_ROUTE requests with which programs list the interfaces, addresses
// and routes of a simulated machine. A netlink socket is implemented as a Unix datagram socket.
// When the program sends a request, the answers are put into that same socket.

// netlinkName returns the bytes of a struct sockaddr_nl without its family, as socket.local stores
// them.
func netlinkName(port, groups uint32) string {
	return string(encode(unix.RawSockaddrNetlink{Pid: port, Groups: groups})[2:])
}

func (s socket) netlinkPort() uint32 { return decode[uint32]([]byte(s.local[2:])) }

// bindNetlink implements bind. It accepts a subscription to changes of routes, although it never
// sends any, because wireguard-go does not start otherwise.
func (p *Process) bindNetlink(s socket, addr unix.RawSockaddrNetlink) int64 {
	if addr.Groups != 0 {
		p.Ignores("netlink's notifications")
	}
	if addr.Pid == 0 {
		addr.Pid = uint32(p.PID())
	}
	s.local = netlinkName(addr.Pid, addr.Groups)
	return 0
}

// netlinkAnswer sends the messages for one request.
type netlinkAnswer struct {
	socket
	request unix.NlMsghdr
}

func (a netlinkAnswer) send(kind, flags uint16, body []byte) {
	size := uint32(unix.SizeofNlMsghdr + len(body))
	header := unix.NlMsghdr{Len: size, Type: kind, Flags: flags, Seq: a.request.Seq, Pid: a.netlinkPort()}
	_, errno := a.SendLocal(a.Socket, append(encode(header), body...), machine.Message{Sender: netlinkName(0, 0)})
	Require(errno == 0, unix.ENOBUFS)
}

func (a netlinkAnswer) sendList(kind uint16, bodies [][]byte) {
	for _, body := range bodies {
		a.send(kind, unix.NLM_F_MULTI, body)
	}
	a.send(unix.NLMSG_DONE, unix.NLM_F_MULTI, encode(int32(0)))
}

// sendStatus sends an error, or an acknowledgment if the request asks for one.
func (a netlinkAnswer) sendStatus(errno unix.Errno) {
	if errno != 0 || a.request.Flags&unix.NLM_F_ACK != 0 {
		a.send(unix.NLMSG_ERROR, unix.NLM_F_CAPPED, encode(unix.NlMsgerr{Error: -int32(errno), Msg: a.request}))
	}
}

// answerNetlink handles a request that the program has sent, and returns the result of its send
// call.
func (p *Process) answerNetlink(s socket, request []byte) int64 {
	Require(len(request) > unix.SizeofNlMsghdr, unix.EINVAL)
	h, body := decode[unix.NlMsghdr](request), request[unix.SizeofNlMsghdr:]
	if s.netlinkPort() == 0 {
		p.bindNetlink(s, unix.RawSockaddrNetlink{})
	}
	answer := netlinkAnswer{s, h}
	family := body[0]
	isList := h.Flags&unix.NLM_F_DUMP != 0
	switch {
	case isList && h.Type == unix.RTM_GETLINK:
		answer.sendList(unix.RTM_NEWLINK, p.linkMessages())
	case isList && h.Type == unix.RTM_GETADDR:
		answer.sendList(unix.RTM_NEWADDR, p.addressMessages(family))
	case isList && h.Type == unix.RTM_GETROUTE:
		answer.sendList(unix.RTM_NEWROUTE, p.routeMessages(family))
	case h.Type == unix.RTM_GETLINK:
		answer.sendStatus(p.sendLink(answer, body))
	default:
		return p.Lacks("a netlink request that lists no links, addresses or routes", unix.EOPNOTSUPP)
	}
	return int64(len(request))
}

// sendLink sends the link that a request names by its index or its name.
func (p *Process) sendLink(answer netlinkAnswer, request []byte) unix.Errno {
	for _, l := range p.links() {
		if decode[unix.IfInfomsg](request).Index == int32(l.index) || bytes.Contains(request, l.nameAttribute()) {
			answer.send(unix.RTM_NEWLINK, 0, l.message())
			return 0
		}
	}
	return unix.ENODEV
}

// attribute returns a struct rtattr with its value and its padding.
func attribute(kind uint16, value []byte) []byte {
	header := unix.RtAttr{Len: uint16(unix.SizeofRtAttr + len(value)), Type: kind}
	padding := make([]byte, -len(value)&3) // up to a multiple of 4
	return slices.Concat(encode(header), value, padding)
}

func (p *Process) linkMessages() (all [][]byte) {
	for _, l := range p.links() {
		all = append(all, l.message())
	}
	return all
}

func (l networkLink) nameAttribute() []byte {
	return attribute(unix.IFLA_IFNAME, []byte(l.name+"\x00"))
}

func (l networkLink) message() []byte {
	return slices.Concat(
		encode(unix.IfInfomsg{Type: l.hardware, Index: int32(l.index), Flags: l.flags}),
		l.nameAttribute(),
		attribute(unix.IFLA_TXQLEN, l.setting(unix.SIOCGIFTXQLEN)),
		attribute(unix.IFLA_MTU, encode(l.mtu)),
		attribute(unix.IFLA_ADDRESS, l.mac[:]),
	)
}

// routeMessages lists the default route and that of the network. Both lead to eth0, without a gateway.
func (p *Process) routeMessages(wanted uint8) (all [][]byte) {
	if wanted != unix.AF_INET && wanted != unix.AF_UNSPEC {
		return nil
	}
	own := p.ownNetwork()
	for _, to := range []netip.Prefix{netip.PrefixFrom(netip.IPv4Unspecified(), 0), own.Masked()} {
		b := encode(unix.RtMsg{
			Family: unix.AF_INET, Dst_len: uint8(to.Bits()), Table: unix.RT_TABLE_MAIN,
			Protocol: unix.RTPROT_KERNEL, Scope: unix.RT_SCOPE_LINK, Type: unix.RTN_UNICAST,
		})
		if to.Bits() > 0 {
			b = append(b, attribute(unix.RTA_DST, to.Addr().AsSlice())...)
		}
		source, link := attribute(unix.RTA_PREFSRC, own.Addr().AsSlice()), attribute(unix.RTA_OIF, encode(int32(machine.Ethernet)))
		all = append(all, slices.Concat(b, source, link))
	}
	return all
}

// addressMessages lists the addresses of a family, or all for AF_UNSPEC. As on Linux, IPv4 comes first.
func (p *Process) addressMessages(wanted uint8) (all [][]byte) {
	for i, family := range []uint8{unix.AF_INET, unix.AF_INET6} {
		for _, l := range p.links() {
			if i < len(l.addresses) && (wanted == family || wanted == unix.AF_UNSPEC) {
				all = append(all, l.addressMessage(family, l.addresses[i]))
			}
		}
	}
	return all
}

func (l networkLink) addressMessage(family uint8, address netip.Prefix) []byte {
	ip := address.Addr()
	h := unix.IfAddrmsg{Family: family, Prefixlen: uint8(address.Bits()), Flags: unix.IFA_F_PERMANENT, Index: uint32(l.index)}
	if ip.IsLoopback() {
		h.Scope = unix.RT_SCOPE_HOST
	}
	b := append(encode(h), attribute(unix.IFA_ADDRESS, ip.AsSlice())...)
	if ip.Is4() {
		b = slices.Concat(b, attribute(unix.IFA_LOCAL, ip.AsSlice()), attribute(unix.IFA_LABEL, []byte(l.name+"\x00")))
	}
	if !ip.IsLoopback() {
		b = append(b, attribute(unix.IFA_BROADCAST, encode(l.broadcast()))...)
	}
	return b
}
