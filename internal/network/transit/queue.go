package transit

import (
	"cmp"
	"math"
	"slices"
	"time"
)

// Queue is a place where data waits for a limited bandwidth.
type Queue struct {
	Kind Kind
	// Channels tells the limits of one pair of hosts apart. It has a bit for each channel that shares the queue.
	Channels uint8
	// BytesPerSecond is above 0.
	BytesPerSecond int64
	// Fault is the ID of the fault that sets a Limit.
	Fault string
}

// Kind says which data shares a queue. Data passes the kinds in this order.
type Kind uint8

// The kinds of queues.
const (
	Uplink   Kind = iota + 1 // all that a host sends
	Limit                    // what one host sends to another
	Downlink                 // all that a host receives
)

// Room returns how many bytes of packets may wait before further ones are lost. The largest datagram
// always fits. A link holds a quarter of a second, as routers do, so that protocols such as QUIC can fill it.
func (q Queue) Room() int64 {
	const least = 64 << 10
	if q.Kind == Limit {
		return least
	}
	return max(least, q.BytesPerSecond/4)
}

// flightRank is the rank of the flight, which comes just before the downlink.
const flightRank = int(Downlink)<<8 - 1

// rank orders the queues of a path. Data passes them from the lowest rank to the highest.
func (q Queue) rank() int { return int(q.Kind)<<8 | int(q.Channels) }

// queue shares a bandwidth fairly between flows. It is the self-clocked fair queueing of Golestani
// (1994): a transmission's turn is the number of bytes that each busy flow has sent when the
// transmission is done. So a flow that sends little hardly waits.
//
// Only packets are lost in a queue. A stream stops its window instead; see
// congestionWindow.grow.
type queue struct {
	key     queueKey
	serving *transmission
	waiting []*transmission // sorted by turn
	turn    int64           // that of serving
	last    map[flow]int64  // the turn of the last transmission of each flow that has had to wait
	bytes   int64           // of the packets, also of the one that it serves
}

type queueKey struct {
	hostPair
	rank int
}

// flow is a stream, or the packets between two hosts.
type flow struct {
	hostPair
	stream Stream
}

// inQueue is the state of a transmission in its queues.
type inQueue struct {
	queue   *queue // nil unless it is in one
	limit   Queue
	turn    int64
	entered time.Duration
	waited  time.Duration // in all queues so far
}

func (p *transmission) flow() flow { return flow{p.pair(), p.stream} }

// cost returns the bytes of a transmission for its queue. Only links count headers.
func (p *transmission) cost() int64 {
	if p.limit.Kind == Limit {
		return int64(p.size)
	}
	return int64(p.bytesOnWire())
}

// nextQueue returns the queue that a transmission enters next, unless it flies or arrives first. What a cut
// drops does not wait for a limit. Acknowledgements never wait, since a fair queue would let them pass.
func (p *transmission) nextQueue() (Queue, bool) {
	for _, q := range p.path.Queues {
		if q.rank() > p.passed && p.kind != isAck && (q.Kind != Limit || !p.path.isCut()) {
			return q, q.rank() < flightRank || p.passed >= flightRank
		}
	}
	return Queue{}, false
}

func (m *Model) enterQueue(p *transmission, limit Queue) {
	key := queueKey{p.pair(), limit.rank()}
	switch limit.Kind {
	case Uplink:
		key.to = ""
	case Downlink:
		key.from = ""
	case Limit:
	}
	q := m.queues[key]
	if q == nil {
		q = &queue{key: key}
		m.queues[key] = q
	}
	p.passed, p.limit, p.entered = limit.rank(), limit, m.now
	q.add(p)
	room := limit.Room()
	if limit.Kind != Limit {
		room = max(room, p.path.LinkRoom)
	}
	for p.kind == isPacket && p.queue != nil && q.bytes-p.cost() > room {
		dropped := q.dropLastPacket()
		m.lose(dropped, Fault{ID: dropped.limit.Fault})
	}
	if p.queue != nil && p.cost() > 0 {
		p.hit(limit.Fault, false)
	}
	m.serve(q)
}

func (q *queue) add(p *transmission) {
	p.queue, p.turn = q, max(q.turn, q.last[p.flow()])+p.cost()
	if q.serving != nil { // otherwise q.turn becomes p.turn at once
		if q.last == nil {
			q.last = map[flow]int64{}
		}
		q.last[p.flow()] = p.turn
	}
	i, _ := slices.BinarySearchFunc(q.waiting, p, func(a, b *transmission) int {
		return cmp.Or(cmp.Compare(a.turn, b.turn), -1) // behind those with the same turn
	})
	q.waiting = slices.Insert(q.waiting, i, p)
	if p.kind == isPacket {
		q.bytes += p.cost()
	}
}

// release updates the queue for a transmission that leaves it. The caller removes that from serving
// or waiting.
func (q *queue) release(p *transmission) {
	p.queue = nil
	if p.kind == isPacket {
		q.bytes -= p.cost()
	}
	if q.last[p.flow()] == p.turn {
		delete(q.last, p.flow())
	}
}

// dropLastPacket removes the packet that would wait longest, which is one of the flow that sends most.
func (q *queue) dropLastPacket() *transmission {
	i := len(q.waiting) - 1
	for q.waiting[i].kind != isPacket {
		i--
	}
	p := q.waiting[i]
	q.waiting = slices.Delete(q.waiting, i, i+1)
	if q.release(p); p.turn-p.cost() > q.turn { // its flow has an earlier packet here
		q.last[p.flow()] = p.turn - p.cost()
	}
	return p
}

// serve starts to send the next transmission, unless the queue is busy.
func (m *Model) serve(q *queue) {
	switch {
	case q.serving != nil:
	case len(q.waiting) == 0:
		delete(m.queues, q.key)
	default:
		p := q.waiting[0]
		q.waiting[0], q.waiting = nil, q.waiting[1:]
		q.serving, q.turn = p, p.turn
		m.schedule(p, m.now+seconds(float64(p.cost())/float64(p.limit.BytesPerSecond)))
	}
}

func (m *Model) leaveQueue(p *transmission) {
	q := p.queue
	q.release(p)
	q.serving = nil
	p.waited += m.now - p.entered
	m.serve(q)
	m.forward(p)
}

// EmptyUplink forgets the packets that wait for the uplink of a host. They have no Outcome, and do not
// count as sent. The host must have no streams.
func (m *Model) EmptyUplink(host string) {
	key := queueKey{hostPair{from: host}, Queue{Kind: Uplink}.rank()}
	if q := m.queues[key]; q != nil {
		m.cancel(q.serving)
		delete(m.queues, key)
	}
}

func seconds(s float64) time.Duration { return time.Duration(math.Round(s * float64(time.Second))) }
