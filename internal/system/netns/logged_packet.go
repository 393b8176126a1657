package netns

import (
	"encoding/binary"
	"net/netip"

	"peerlab.example/peerlab/internal/network/nat"
)

// parseLoggedPacket describes a UDP or TCP packet that the NAT router of p has logged with
// nftables. The log prefix is "in" if the router has let the packet in, and otherwise the reason
// for the drop. It returns false if the packet is not between two peers.
func (l *Namespaces) parseLoggedPacket(p *peer, prefix string, packet []byte) (nat.Packet, bool) {
	const shortestHeader, protocolTCP = 20, 6 // RFC 791
	if len(packet) < shortestHeader {
		return nat.Packet{}, false
	}
	ports := 4 * int(packet[0]&0xf)
	if len(packet) < ports+4 {
		return nat.Packet{}, false
	}
	from, to := netip.AddrFrom4([4]byte(packet[12:])), netip.AddrFrom4([4]byte(packet[16:]))
	logged := nat.Packet{
		Router: p.name, From: l.owner(from), To: l.owner(to), TCP: packet[9] == protocolTCP,
		Address: netip.AddrPortFrom(to, binary.BigEndian.Uint16(packet[ports+2:])),
	}
	if prefix != "in" {
		logged.Why = nat.Reason(prefix)
	}
	return logged, logged.From != "" && logged.To != ""
}

// owner returns the name of the peer with this private or public address, or "". All addresses of a
// peer share their last two bytes, and PublicAddr keeps only those.
func (l *Namespaces) owner(ip netip.Addr) string {
	for _, p := range l.order {
		if nat.PublicAddr(p.addr(), 0) == nat.PublicAddr(ip, 0) {
			return p.name
		}
	}
	return ""
}
