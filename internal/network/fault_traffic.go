package network

import (
	"sync/atomic"

	"peerlab.example/peerlab/internal/network/transit"
)

// Traffic returns what the peer has sent and received. In a Memory, the in-memory network, that is
// the traffic of its host. On real sockets, it is the sum of two counts: the Carrier counts the
// data that faults or links affect, and f.traffic counts the rest, with estimated IP and TCP or UDP
// headers, but without acknowledgements.
func (f *Faults) Traffic() Traffic {
	if f.host != nil {
		return f.host.memory.Traffic(f.host.ip)
	}
	f.carrier.mu.Lock()
	defer f.carrier.mu.Unlock()
	t, direct := f.carrier.Traffic(f.names.Load().self), &f.traffic
	t.SentBytes += direct.sent.bytes.Load()
	t.SentPackets += direct.sent.packets.Load()
	t.ReceivedBytes += direct.received.bytes.Load()
	t.ReceivedPackets += direct.received.packets.Load()
	return t
}

// trafficCounter counts the data that does not pass the carrier.
type trafficCounter struct{ sent, received counter }

type counter struct{ packets, bytes atomic.Uint64 }

func (c *counter) add(packets, bytes int) {
	c.packets.Add(uint64(packets)) //nolint:gosec // not negative
	c.bytes.Add(uint64(bytes))     //nolint:gosec // not negative
}

// addStream counts the bytes of one read or write.
func (c *counter) addStream(n int) {
	if n > 0 {
		c.add(transit.SegmentBytes(n))
	}
}
