//go:build linux && amd64

package native

import (
	"net/netip"

	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/sim/machine"
)

// Each simulated machine has two network interfaces, lo and eth0. This file describes them, and
// answers the ioctl requests about them. netlink.go gives the same answers through netlink.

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

// ownNetwork returns the address of eth0. All machines are in one network.
func (p *Process) ownNetwork() netip.Prefix { return netip.PrefixFrom(p.Machine.Address(), 8) }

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
			addresses: []netip.Prefix{p.ownNetwork()},
		},
	}
}

// broadcast returns the broadcast address of the link, or zeros if it has none.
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

// request returns a struct ifreq with the name of the link and a value.
func (l networkLink) request(value []byte) (r interfaceRequest) {
	copy(r.name[:], l.name)
	copy(r.value[:], value)
	return r
}

// setting returns the value that an ioctl such as SIOCGIFMTU asks for, or nil for an unknown
// request.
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

// interfaceIoctl is ioctl with a request such as SIOCGIFADDR.
func (p *Process) interfaceIoctl(request, at uint64) int64 {
	if request == unix.SIOCGIFCONF {
		return p.listInterfaces(at)
	}
	links := p.links()
	if links[0].setting(request) == nil {
		return p.Lacks(ioctlNames.of(request), unix.EPERM)
	}
	r := Load[interfaceRequest](p, at)
	for _, l := range links {
		matches := l.name == unix.ByteSliceToString(r.name[:])
		if request == unix.SIOCGIFNAME {
			matches = int32(l.index) == decode[int32](r.value[:])
		}
		if matches {
			return Store(p, at, l.request(l.setting(request)))
		}
	}
	return Status(unix.ENODEV)
}

// listInterfaces implements SIOCGIFCONF. at points to a struct ifconf, which has the size of a
// buffer and its address. With a null address, the call only returns the size that it needs.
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
