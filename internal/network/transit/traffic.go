package transit

// Traffic counts the IP packets of a host. Bytes include the headers of IP, UDP and TCP.
type Traffic struct {
	SentBytes, SentPackets         uint64
	ReceivedBytes, ReceivedPackets uint64
}

// The headers of an IPv4 packet, in bytes. TCP has the option for timestamps.
const udpHeaders, tcpHeaders = 28, 52

// PacketBytes returns the size of a UDP packet with its headers.
func PacketBytes(data int) int { return data + udpHeaders }

// SegmentBytes returns how many packets TCP needs for data, and their size with the headers.
func SegmentBytes(data int) (packets, bytes int) {
	packets = max(1, (data+MSS-1)/MSS)
	return packets, data + packets*tcpHeaders
}

func (p *transmission) bytesOnWire() int {
	if p.kind == isPacket {
		return PacketBytes(p.size)
	}
	return p.size + p.packets*tcpHeaders
}

// addTo adds a transmission to the counters of one direction.
func (p *transmission) addTo(packets, bytes *uint64) {
	*packets += uint64(p.packets)     //nolint:gosec // at least 1
	*bytes += uint64(p.bytesOnWire()) //nolint:gosec // above 0
}

// Traffic returns what has left the uplink of a host, and what has come through its downlink.
func (m *Model) Traffic(host string) Traffic {
	if t := m.traffic[host]; t != nil {
		return *t
	}
	return Traffic{}
}

func (m *Model) counters(host string) *Traffic {
	t := m.traffic[host]
	if t == nil {
		t = new(Traffic)
		m.traffic[host] = t
	}
	return t
}

func (m *Model) countSent(p *transmission) {
	if p.counted = true; !p.path.Local && !p.path.Copied {
		t := m.counters(p.path.From)
		p.addTo(&t.SentPackets, &t.SentBytes)
	}
}

func (m *Model) countReceived(p *transmission) {
	if !p.path.Local {
		t := m.counters(p.path.To)
		p.addTo(&t.ReceivedPackets, &t.ReceivedBytes)
	}
}
