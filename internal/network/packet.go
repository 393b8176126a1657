package network

import (
	"bytes"
	"cmp"
	"net"
)

// maxUnread is how many unread packets a queue holds before it drops new ones. A UDP socket with a
// buffer of socketBuffer bytes holds about as many.
const maxUnread = 1024

// PacketQueue keeps packets until they are read. It has the methods of net.PacketConn for reading
// and for deadlines. Write deadlines have no effect, because Put never waits.
type PacketQueue struct{ ends }

// NewPacketQueue returns an empty queue.
func NewPacketQueue() *PacketQueue {
	p := &pipe{route: memoryRoute{}}
	return &PacketQueue{ends{p, p}}
}

// Put adds a packet. If there is no room, the packet is lost. The caller must not change data.
func (q *PacketQueue) Put(from net.Addr, data []byte) {
	q.in.mu.Lock()
	defer q.in.mu.Unlock()
	if len(q.in.chunks) < maxUnread {
		q.in.add(&chunk{data: data, from: from})
	}
}

// Full reports whether Put would lose a packet.
func (q *PacketQueue) Full() bool {
	q.in.mu.Lock()
	defer q.in.mu.Unlock()
	return len(q.in.chunks) >= maxUnread
}

// ReadFrom returns the oldest packet. It waits until there is one.
func (q *PacketQueue) ReadFrom(b []byte) (int, net.Addr, error) {
	q.in.mu.Lock()
	defer q.in.mu.Unlock()
	p, err := q.in.first()
	if err != nil {
		return 0, nil, err
	}
	n := copy(b, p.data)
	q.in.drop(len(p.data))
	return n, p.from, nil
}

// Err returns net.ErrClosed after Close.
func (q *PacketQueue) Err() error {
	q.in.mu.Lock()
	defer q.in.mu.Unlock()
	return q.in.reader.err
}

// Close ends all reads.
func (q *PacketQueue) Close() error {
	q.in.abort(net.ErrClosed, net.ErrClosed)
	return nil
}

// packetConn is a socket for datagrams in memory.
type packetConn struct {
	*PacketQueue
	host *host
	addr address
}

func (c *packetConn) ReadFrom(b []byte) (int, net.Addr, error) {
	n, from, err := c.PacketQueue.ReadFrom(b)
	if err == nil {
		err = c.host.wait(nil)
	}
	return n, from, err
}

// WriteTo never blocks, unless its own host is frozen. As with UDP, a lost packet is no error.
func (c *packetConn) WriteTo(b []byte, to net.Addr) (int, error) {
	if err := cmp.Or(c.host.wait(nil), c.Err()); err != nil {
		return 0, err
	}
	m := c.host.memory
	m.mu.Lock()
	dest := m.packets[address(to.String())]
	m.mu.Unlock()
	if dest != nil {
		m.ways.send(c.addr, bytes.Clone(b), dest)
	}
	return len(b), nil
}

func (c *packetConn) Close() error {
	m := c.host.memory
	m.mu.Lock()
	if m.packets[c.addr] == c {
		delete(m.packets, c.addr)
	}
	delete(c.host.open, c)
	m.mu.Unlock()
	return c.PacketQueue.Close()
}

func (c *packetConn) LocalAddr() net.Addr { return c.addr }
