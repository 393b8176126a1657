//go:build linux && amd64

package native

import (
	"net/netip"
	"slices"

	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/sim/machine"
)

// Programs ask for the network interfaces of a machine with netlink, or with ioctl.

// networkLink is a network interface.
type networkLink struct {
	index     machine.Interface
	name      string
	hardware  uint16 // its type
	mac       [6]byte
	flags     uint32
	mtu       int32
	addresses []netip.Prefix // the first one is for IPv4
}

func (p *Process) links() []networkLink {
	const running = unix.IFF_UP | unix.IFF_RUNNING | unix.IFF_LOWER_UP
	ip := p.Machine.Address().As4()
	return []networkLink{
		{
			index: machine.Loopback, name: "lo", hardware: unix.ARPHRD_LOOPBACK, flags: running | unix.IFF_LOOPBACK, mtu: 1 << 16,
			addresses: []netip.Prefix{netip.MustParsePrefix("127.0.0.1/8"), netip.MustParsePrefix("::1/128")},
		},
		{
			index: machine.Ethernet, name: "eth0", hardware: unix.ARPHRD_ETHER, mac: [6]byte{2, 0, ip[0], ip[1], ip[2], ip[3]},
			flags: running | unix.IFF_BROADCAST | unix.IFF_MULTICAST, mtu: ethernetMTU,
			addresses: []netip.Prefix{netip.PrefixFrom(p.Machine.Address(), 8)},
		},
	}
}

// broadcast returns zeros if the link has no such address.
func (l networkLink) broadcast() (ip [4]byte) {
	if l.flags&unix.IFF_BROADCAST != 0 {
		ip = [4]byte{l.addresses[0].Addr().As4()[0], 255, 255, 255}
	}
	return ip
}

// interfaceRequest is struct ifreq.
type interfaceRequest struct {
	name  [unix.IFNAMSIZ]byte
	value [24]byte
}

func (l networkLink) request(value []byte) (r interfaceRequest) {
	copy(r.name[:], l.name)
	copy(r.value[:], value)
	return r
}

// setting returns nil for an unknown request.
func (l networkLink) setting(request uint64) []byte {
	address := func(ip [4]byte) []byte { return encode(unix.RawSockaddrInet4{Family: unix.AF_INET, Addr: ip}) }
	switch request {
	case unix.SIOCGIFNAME, unix.SIOCGIFINDEX:
		return encode(int32(l.index))
	case unix.SIOCGIFFLAGS:
		return encode(uint16(l.flags))
	case unix.SIOCGIFMTU:
		return encode(l.mtu)
	case unix.SIOCGIFMETRIC:
		return encode(int32(0))
	case unix.SIOCGIFTXQLEN:
		return encode(int32(1000))
	case unix.SIOCGIFHWADDR:
		return append(encode(l.hardware), l.mac[:]...)
	case unix.SIOCGIFADDR, unix.SIOCGIFDSTADDR:
		return address(l.addresses[0].Addr().As4())
	case unix.SIOCGIFBRDADDR:
		return address(l.broadcast())
	case unix.SIOCGIFNETMASK:
		return address([4]byte{255})
	}
	return nil
}

// askInterface is ioctl with a request such as SIOCGIFADDR.
func (p *Process) askInterface(request, at uint64) int64 {
	if request == unix.SIOCGIFCONF {
		return p.listInterfaces(at)
	}
	links := p.links()
	if links[0].setting(request) == nil {
		return p.Lacks(ioctlNames.of(request), unix.EPERM)
	}
	r := Load[interfaceRequest](p, at)
	for _, l := range links {
		isMeant := l.name == unix.ByteSliceToString(r.name[:])
		if request == unix.SIOCGIFNAME {
			isMeant = int32(l.index) == decode[int32](r.value[:])
		}
		if isMeant {
			return Store(p, at, l.request(l.setting(request)))
		}
	}
	return Status(unix.ENODEV)
}

// listInterfaces fills a struct ifconf.
func (p *Process) listInterfaces(at uint64) int64 {
	out, room := Load[uint64](p, at+8), int(Load[uint32](p, at))
	var all []byte
	for _, l := range p.links() {
		if r := encode(l.request(l.setting(unix.SIOCGIFADDR))); out == 0 || len(all)+len(r) <= room {
			all = append(all, r...)
		}
	}
	if out != 0 {
		p.Poke(out, all)
	}
	return Store(p, at, int32(len(all)))
}

// A netlink socket is a Unix socket for datagrams, to which the machine sends its answers.

// netlinkName returns a struct sockaddr_nl without its family.
func netlinkName(port, groups uint32) string {
	return string(encode(unix.RawSockaddrNetlink{Pid: port, Groups: groups})[2:])
}

func (s socket) netlinkPort() uint32 { return decode[uint32]([]byte(s.local[2:])) }

// bindNetlink lets a program wait for changes of the routes, without which wireguard-go does not start.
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

func (p *Process) answerNetlink(s socket, request []byte) int64 {
	Require(len(request) > unix.SizeofNlMsghdr, unix.EINVAL)
	h, family := decode[unix.NlMsghdr](request), request[unix.SizeofNlMsghdr]
	if s.netlinkPort() == 0 {
		p.bindNetlink(s, unix.RawSockaddrNetlink{})
	}
	var bodies [][]byte
	var kind uint16
	switch isList := h.Flags&unix.NLM_F_DUMP != 0; {
	case isList && h.Type == unix.RTM_GETLINK:
		kind, bodies = unix.RTM_NEWLINK, p.linkMessages()
	case isList && h.Type == unix.RTM_GETADDR:
		kind, bodies = unix.RTM_NEWADDR, p.addressMessages(family)
	default:
		return p.Lacks("a netlink request other than a list of links or addresses", unix.EOPNOTSUPP)
	}
	answer := func(kind uint16, body []byte) {
		size := uint32(unix.SizeofNlMsghdr + len(body))
		header := unix.NlMsghdr{Len: size, Type: kind, Flags: unix.NLM_F_MULTI, Seq: h.Seq, Pid: s.netlinkPort()}
		_, errno := s.SendLocal(s.Socket, append(encode(header), body...), machine.Message{Sender: netlinkName(0, 0)})
		Require(errno == 0, unix.ENOBUFS)
	}
	for _, body := range bodies {
		answer(kind, body)
	}
	answer(unix.NLMSG_DONE, encode(int32(0)))
	return int64(len(request))
}

// attribute returns a struct rtattr with its value and its padding.
func attribute(kind uint16, value []byte) []byte {
	header := unix.RtAttr{Len: uint16(unix.SizeofRtAttr + len(value)), Type: kind}
	return slices.Concat(encode(header), value, make([]byte, -len(value)&3))
}

func (p *Process) linkMessages() (all [][]byte) {
	for _, l := range p.links() {
		all = append(all, slices.Concat(
			encode(unix.IfInfomsg{Type: l.hardware, Index: int32(l.index), Flags: l.flags}),
			attribute(unix.IFLA_IFNAME, []byte(l.name+"\x00")),
			attribute(unix.IFLA_TXQLEN, l.setting(unix.SIOCGIFTXQLEN)),
			attribute(unix.IFLA_MTU, encode(l.mtu)),
			attribute(unix.IFLA_ADDRESS, l.mac[:]),
		))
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
