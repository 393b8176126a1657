package network

import (
	"bytes"
	"cmp"
	"net"
	"sync"
	"time"

	"peerlab.example/peerlab/internal/network/transit"
)

// maxUnread is how many unread packets a queue holds before it drops new ones. A UDP socket with a
// buffer of socketBuffer bytes holds about as many.
const maxUnread = 1024

// PacketQueue keeps packets until they are read. It has the methods of net.PacketConn for reading
// and for deadlines. Write deadlines have no effect, because Put never waits.
type PacketQueue struct {
	monitor
	lock    sync.Mutex  // the mutex to which monitor.mu points
	reader  waiterState // guarded by mu
	packets []packet    // guarded by mu
}

type packet struct {
	from net.Addr
	data []byte
}

// NewPacketQueue returns an empty queue.
func NewPacketQueue() *PacketQueue {
	q := new(PacketQueue)
	q.init(&q.lock)
	return q
}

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
	p, err := q.take()
	return copy(b, p.data), p.from, err
}

// take is ReadFrom without a copy.
func (q *PacketQueue) take() (first packet, err error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if err := q.await(&q.reader, func() bool { return len(q.packets) > 0 }); err != nil {
		return first, err
	}
	first, q.packets[0] = q.packets[0], packet{}
	if len(q.packets) == 1 {
		q.packets = q.packets[:0] // keeps the room for the next
	} else {
		q.packets = q.packets[1:]
	}
	return first, nil
}

// SetDeadline is SetReadDeadline.
func (q *PacketQueue) SetDeadline(t time.Time) error { return q.SetReadDeadline(t) }

// SetReadDeadline limits all reads.
func (q *PacketQueue) SetReadDeadline(t time.Time) error { return q.setDeadline(&q.reader, t) }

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

// memoryPacketConn is a socket for datagrams in memory.
type memoryPacketConn struct {
	*PacketQueue
	host *memoryHost
	addr memoryAddr
	from net.Addr // addr as an interface value, converted once for all packets that it sends
}

func (c *memoryPacketConn) ReadFrom(b []byte) (int, net.Addr, error) {
	p, err := c.take()
	return copy(b, p.data), p.from, err
}

func (c *memoryPacketConn) take() (packet, error) {
	p, err := c.PacketQueue.take()
	if err == nil {
		err = c.host.awaitThaw(noCancel)
	}
	return p, err
}

// WriteTo never blocks, unless its own host is frozen. As with UDP, a lost packet is no error.
func (c *memoryPacketConn) WriteTo(b []byte, to net.Addr) (int, error) {
	if _, err := c.sendWith(bytes.Clone(b), faultRoute{ch: Packets, addr: to.String()}); err != nil {
		return 0, err
	}
	return len(b), nil
}

// sendWith sends a packet without copying it, and applies the faults of the route. It returns the
// fault that has dropped the packet at once, if any. For an Unreachable fault, it also returns an
// error.
func (c *memoryPacketConn) sendWith(data []byte, to faultRoute) (droppedBy *Fault, err error) {
	if err := cmp.Or(c.host.awaitThaw(noCancel), c.Err()); err != nil {
		return nil, err
	}
	if fault := to.unreachableFault(); fault != nil {
		return fault, noRoute("sendto")
	}
	p := &memoryPacket{memoryRoute: c.host.route(to), packet: packet{c.from, data}}
	carrier := c.host.memory.carrier
	carrier.mu.Lock()
	defer carrier.mu.Unlock()
	carrier.Send(p, len(data))
	return to.faultByID(p.lostBy), nil
}

// memoryPacket is a packet on its way through a Memory.
type memoryPacket struct {
	memoryRoute
	packet packet
	lostBy string // the ID of the fault that has dropped it
}

// HandleEvent implements Cargo.
func (p *memoryPacket) HandleEvent(event transit.Event) {
	if event.What != transit.Arrived {
		p.lostBy = event.Fault
		return
	}
	p.memory.mu.Lock()
	defer p.memory.mu.Unlock()
	if dest := p.memory.packets[memoryAddr(p.dest.addr)]; dest != nil {
		dest.Put(p.packet.from, p.packet.data)
	}
}

func (c *memoryPacketConn) Close() error {
	m := c.host.memory
	m.mu.Lock()
	if m.packets[c.addr] == c {
		delete(m.packets, c.addr)
	}
	delete(c.host.open, c)
	m.mu.Unlock()
	return c.PacketQueue.Close()
}

func (c *memoryPacketConn) LocalAddr() net.Addr { return c.addr }
