package network

import (
	"net"
	"sync/atomic"

	"peerlab.example/peerlab/internal/network/transit"
)

// Traffic returns what the peer has sent and received. In a Memory, that is the traffic of its host. On
// real sockets, it counts the data and the headers that Ethernet would need, but no acknowledgements.
func (f *Faults) Traffic() Traffic {
	if f.host != nil {
		return f.host.memory.Traffic(f.host.ip)
	}
	t := &f.traffic
	return Traffic{
		SentBytes: t.sent.bytes.Load(), SentPackets: t.sent.packets.Load(),
		ReceivedBytes: t.received.bytes.Load(), ReceivedPackets: t.received.packets.Load(),
	}
}

type trafficCounter struct{ sent, received counter }

type counter struct{ packets, bytes atomic.Uint64 }

func (c *counter) add(packets, bytes int) {
	c.packets.Add(uint64(packets)) //nolint:gosec // not negative
	c.bytes.Add(uint64(bytes))     //nolint:gosec // not negative
}

// countedConn is a real connection that counts its bytes.
type countedConn struct {
	net.Conn
	traffic *trafficCounter
}

func (c countedConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if n > 0 {
		c.traffic.received.add(transit.SegmentBytes(n))
	}
	return n, err
}

func (c countedConn) Write(b []byte) (int, error) {
	n, err := c.Conn.Write(b)
	if n > 0 {
		c.traffic.sent.add(transit.SegmentBytes(n))
	}
	return n, err
}

func (c countedConn) CloseWrite() error { return closeWrite(c.Conn) }
