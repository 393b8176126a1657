package network

import (
	"bytes"
	"cmp"
	"net"
	"sync"
	"time"
)

// maxUnread is how many unread packets a queue holds before it drops new ones. A UDP socket with a
// buffer of socketBuffer bytes holds about as many.
const maxUnread = 1024

// PacketQueue keeps packets until they are read. It has the methods of net.PacketConn for reading
// and for deadlines. Write deadlines have no effect, because Put never waits.
type PacketQueue struct {
	monitor
	reader  side     // guarded by mu
	packets []packet // guarded by mu
}

type packet struct {
	from net.Addr
	data []byte
}

// NewPacketQueue returns an empty queue.
func NewPacketQueue() *PacketQueue { return &PacketQueue{monitor: monitor{mu: new(sync.Mutex)}} }

// Put adds a packet. If there is no room, the packet is lost. The caller must not change data.
func (q *PacketQueue) Put(from net.Addr, data []byte) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.packets) < maxUnread {
		q.packets = append(q.packets, packet{from, data})
		q.signal()
	}
}

// Full reports whether Put would lose a packet.
func (q *PacketQueue) Full() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return len(q.packets) >= maxUnread
}

// ReadFrom returns the oldest packet. It waits until there is one.
func (q *PacketQueue) ReadFrom(b []byte) (int, net.Addr, error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if err := q.await(&q.reader, func() bool { return len(q.packets) > 0 }); err != nil {
		return 0, nil, err
	}
	first := q.packets[0]
	q.packets[0], q.packets = packet{}, q.packets[1:]
	return copy(b, first.data), first.from, nil
}

// SetDeadline is SetReadDeadline.
func (q *PacketQueue) SetDeadline(t time.Time) error { return q.SetReadDeadline(t) }

// SetReadDeadline limits all reads.
func (q *PacketQueue) SetReadDeadline(t time.Time) error { return q.limit(&q.reader, t) }

// SetWriteDeadline does nothing.
func (*PacketQueue) SetWriteDeadline(time.Time) error { return nil }

// Err returns net.ErrClosed after Close.
func (q *PacketQueue) Err() error {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.reader.err
}

// Close ends all reads.
func (q *PacketQueue) Close() error {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.packets, q.reader.err = nil, net.ErrClosed
	q.signal()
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
	if _, err := c.sendWith(b, faultRoute{ch: Packets, addr: to.String()}); err != nil {
		return 0, err
	}
	return len(b), nil
}

// sendWith sends a packet that has the faults of a route. See PacketSender.Send for the results.
func (c *packetConn) sendWith(b []byte, to faultRoute) (droppedBy *Rule, err error) {
	if err := cmp.Or(c.host.wait(nil), c.Err()); err != nil {
		return nil, err
	}
	m, data := c.host.memory, bytes.Clone(b)
	return to.rule(m.carrier.sendPacket(c.host.route(to), len(data), func() {
		m.mu.Lock()
		defer m.mu.Unlock()
		if dest := m.packets[address(to.addr)]; dest != nil {
			dest.Put(c.addr, data)
		}
	})), nil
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
