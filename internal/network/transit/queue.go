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
	// Channels is a bit set of the traffic classes (packets, streams, RPC) that share the queue. It
	// distinguishes several Limit queues between the same two hosts.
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
	Uplink   Kind = iota + 1 // the sender's link, shared by all that the host sends
	Limit                    // a bandwidth fault, shared by what one host sends to another
	Downlink                 // the receiver's link, shared by all that the host receives
)

// Room returns how many bytes of packets may wait before further ones are lost. The largest
// datagram always fits. An uplink or downlink buffers a quarter of a second of data, as routers do,
// so that protocols such as QUIC can use its full bandwidth.
func (q Queue) Room() int64 {
	const least = 64 << 10
	if q.Kind == Limit {
		return least
	}
	return max(least, q.BytesPerSecond/4)
}

// flightRank is the rank of the flight: the stage of a path where data crosses the network, and is
// delayed or lost. It comes after all other queues, and just before the downlink.
const flightRank = int(Downlink)<<8 - 1

// rank orders the queues of a path. Data passes them from the lowest rank to the highest.
func (q Queue) rank() int { return int(q.Kind)<<8 | int(q.Channels) }

// queue shares a bandwidth fairly between flows, by the self-clocked fair queueing of Golestani
// (1994). Each transmission (a packet or a segment) gets a "turn", which is its virtual finish time
// in bytes. That is its size plus the later of two turns: that of the previous transmission of its
// flow, and that of the transmission being sent. The lowest turn is sent first. So a flow that
// sends little hardly waits.
//
// Only packets are lost in a full queue. A stream never loses a segment here: its congestion window
// stops growing instead.
type queue struct {
	key     queueKey
	serving *transmission   // the transmission that is being sent
	waiting []*transmission // sorted by turn
	turn    int64           // the turn of the transmission that is being sent
	last    map[flow]int64  // the turn of the last transmission of each flow that has had to wait
	bytes   int64           // the size of all packets here, including one that is being sent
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
	queue   *queue        // nil unless it is in one
	limit   Queue         // the settings of that queue
	turn    int64         // its virtual finish time there
	entered time.Duration // when it entered that queue
	waited  time.Duration // how long it has spent in all queues so far
}

func (p *transmission) flow() flow { return flow{p.pair(), p.stream} }

// cost returns the bytes of a transmission for its queue. Uplinks and downlinks count the headers,
// and a Limit does not.
func (p *transmission) cost() int64 {
	if p.limit.Kind == Limit {
		return int64(p.size)
	}
	return int64(p.bytesOnWire())
}

// nextQueue returns the queue that a transmission enters next. It returns false if the next stage
// is not a queue, but the flight or the arrival.
//
// Data that a partition is going to drop skips the Limit queues. Acknowledgements skip all queues,
// since a fair queue would let them pass at once.
func (p *transmission) nextQueue() (Queue, bool) {
	for _, q := range p.path.Queues {
		if q.rank() <= p.passed || p.kind == isAck {
			continue
		}
		if q.Kind == Limit && p.path.isCut() {
			continue
		}
		flightComesFirst := p.passed < flightRank && q.rank() >= flightRank
		return q, !flightComesFirst
	}
	return Queue{}, false
}

func (m *Model) enterQueue(p *transmission, limit Queue) {
	key := queueKey{p.pair(), limit.rank()}
	switch limit.Kind { // a host has one uplink for all receivers, and one downlink for all senders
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
	// Drop packets until the others fit, or p itself is dropped, which sets p.queue to nil.
	for p.kind == isPacket && p.queue != nil && q.bytes-p.cost() > room {
		dropped := q.dropLastPacket()
		m.lose(dropped, Fault{ID: dropped.limit.Fault})
	}
	if p.queue != nil && p.cost() > 0 {
		p.hit(limit.Fault, false) // count that the bandwidth fault has affected it without losing it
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

// release updates the queue's counters for a transmission that leaves it. The caller removes the
// transmission from q.serving or q.waiting.
func (q *queue) release(p *transmission) {
	p.queue = nil
	if p.kind == isPacket {
		q.bytes -= p.cost()
	}
	if q.last[p.flow()] == p.turn {
		delete(q.last, p.flow())
	}
}

// dropLastPacket removes the packet that would wait longest. It belongs to the flow that sends
// most.
func (q *queue) dropLastPacket() *transmission {
	i := len(q.waiting) - 1
	for q.waiting[i].kind != isPacket {
		i--
	}
	p := q.waiting[i]
	q.waiting = slices.Delete(q.waiting, i, i+1)
	q.release(p)
	if previousTurn := p.turn - p.cost(); previousTurn > q.turn { // its flow has an earlier packet here
		q.last[p.flow()] = previousTurn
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

// EmptyUplink forgets the packets that wait for the uplink of a host. They cause no Event, and do
// not count as sent. The host must have no streams.
func (m *Model) EmptyUplink(host string) {
	key := queueKey{hostPair{from: host}, Queue{Kind: Uplink}.rank()}
	if q := m.queues[key]; q != nil {
		m.unschedule(q.serving)
		delete(m.queues, key)
	}
}

func seconds(s float64) time.Duration { return time.Duration(math.Round(s * float64(time.Second))) }
