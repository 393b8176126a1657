package transit

import (
	"container/heap"
	"time"
)

// Model tracks all data in transit, as a discrete-event simulation. It is not safe for concurrent
// use. Times count from any fixed moment.
//
// Data passes the bandwidth queues of its sender, then its flight, where it is delayed or lost, and
// then the queue of its receiver. A cut is a fault that drops everything, such as a partition. A
// Load is the caller's handle for a packet or a stream, from which the model gets its paths.
type Model struct {
	seed     uint64
	now      time.Duration
	count    uint64          // how often schedule was called
	agenda   agendaHeap      // what is in flight, what each queue is sending, and the timers
	events   []Event         // what has happened, and Next has not returned yet
	freeList []*transmission // packets that have arrived, for Send to use again

	queues  map[queueKey]*queue          // the queues that are not empty
	links   map[linkKey]*linkState       // the random numbers of each pair of hosts and fault
	held    map[hostPair][]*transmission // the packets that wait to be overtaken
	flying  int                          // how many packets are in flight
	traffic map[string]*Traffic

	streams    map[Stream]*stream
	stalled    map[Stream]hostPair // the streams that wait for a timer, or for the end of a cut
	lastStream Stream
}

// The arguments of Load.Path.
const forwardPath, returnPath = false, true

// hostPair is one direction between two hosts.
type hostPair struct{ from, to string }

// New returns a model without traffic. Its random choices depend on the seed. Those for one pair of
// hosts do not depend on the traffic and the faults of other pairs.
func New(seed uint64) *Model {
	return &Model{
		seed: seed, queues: map[queueKey]*queue{}, links: map[linkKey]*linkState{}, held: map[hostPair][]*transmission{},
		traffic: map[string]*Traffic{}, streams: map[Stream]*stream{}, stalled: map[Stream]hostPair{},
	}
}

// Event reports that data of a Load has arrived, was lost, or has been sent.
type Event struct {
	Load Load
	What What
	// Bytes is set if What is Arrived and the Load is a stream. It is how many bytes have arrived.
	Bytes int
	// Fault is set if What is Lost. It is the ID of the fault that caused the loss, or "" if none
	// did.
	Fault string
}

// What is the kind of an Event.
type What int

// The kinds of events.
const (
	Arrived What = iota // a packet, or the next bytes of a stream
	Ended               // the end of a stream has arrived, and the stream is closed
	Lost                // a packet is lost, or a cut has stopped a segment of a stream
	Drained             // a stream has sent bytes that had to wait; see Unsent
)

// transmission is a packet, a segment of a stream, an acknowledgement, or the timer of a stream.
type transmission struct {
	kind    transmissionKind
	load    Load
	path    Path
	stream  Stream
	segment segment // the segment that it carries, or acknowledges
	size    int     // its bytes without headers
	packets int     // how many IP packets it stands for

	at    time.Duration // its time in Model.agenda
	order uint64        // breaks ties in Model.agenda
	index int           // its place in Model.agenda

	// passed is the rank of the last stage of its path that it has entered. By rising rank, the
	// stages are the uplink, the queues of bandwidth faults, the flight, and the downlink.
	passed  int
	counted bool // whether its sender's Traffic includes it already
	inQueue
	inFlight
}

type transmissionKind uint8

const (
	isPacket transmissionKind = iota
	isSegment
	isAck
	isTimer
)

func (p *transmission) pair() hostPair { return hostPair{p.path.From, p.path.To} }

// Send sends a packet with size bytes of data. It returns the ID of the fault that drops it at
// once, or "". Next reports that loss, too.
func (m *Model) Send(now time.Duration, l Load, size int) (lostBy string) {
	m.now = max(m.now, now)
	p := m.newTransmission()
	p.kind, p.load, p.path, p.size, p.packets = isPacket, l, l.Path(forwardPath), size, 1
	earlier := len(m.events)
	m.forward(p)
	if len(m.events) > earlier && m.events[earlier].What == Lost {
		return m.events[earlier].Fault
	}
	return ""
}

func (m *Model) newTransmission() (p *transmission) {
	last := len(m.freeList) - 1
	if last < 0 {
		return new(transmission)
	}
	p, m.freeList = m.freeList[last], m.freeList[:last]
	return p
}

// Due returns when Next has work to do. ok is false if nothing can happen by itself.
func (m *Model) Due() (at time.Duration, ok bool) {
	switch {
	case len(m.events) > 0:
		return m.now, true
	case len(m.agenda) > 0:
		return m.agenda[0].at, true
	}
	return 0, false
}

// Next returns the next event up to a time. ok is false if there is none.
func (m *Model) Next(now time.Duration) (event Event, ok bool) {
	for len(m.events) == 0 && len(m.agenda) > 0 && m.agenda[0].at <= now {
		p := m.agenda[0]
		m.unschedule(p)
		m.now = max(m.now, p.at)
		switch {
		case p.kind == isTimer:
			m.timeOut(m.streams[p.stream])
		case p.queue != nil:
			m.leaveQueue(p)
		default:
			m.endFlight(p)
		}
	}
	if len(m.events) == 0 {
		return event, false
	}
	event, m.events[0] = m.events[0], Event{}
	if len(m.events) == 1 {
		m.events = m.events[:0] // keeps the room for the next
	} else {
		m.events = m.events[1:]
	}
	return event, true
}

func (m *Model) report(event Event) { m.events = append(m.events, event) }

// forward moves a transmission to the next stage of its path: a queue, its flight, or its receiver.
func (m *Model) forward(p *transmission) {
	next, waits := p.nextQueue()
	// Data counts as sent once it is past the uplink's queue.
	if !p.counted && (!waits || next.Kind != Uplink) {
		m.countSent(p)
	}
	switch {
	case waits:
		m.enterQueue(p, next)
	case p.passed < flightRank:
		m.startFlight(p)
	default:
		m.arrive(p)
	}
}

func (m *Model) arrive(p *transmission) {
	m.countReceived(p)
	switch s := m.streams[p.stream]; {
	case p.kind == isPacket:
		m.report(Event{Load: p.load, What: Arrived})
		*p = transmission{}
		m.freeList = append(m.freeList, p)
	case s == nil: // it was closed meanwhile
	case p.kind == isSegment:
		m.receive(s, p)
	default:
		m.acknowledge(s, p)
	}
}

// lose drops a transmission. by is the zero Fault if no fault has caused the loss.
func (m *Model) lose(p *transmission, by Fault) {
	p.hit(by.ID, p.kind == isPacket)
	s := m.streams[p.stream]
	if p.kind == isPacket || p.kind == isSegment && s != nil && by.Lost >= 1 { // a loss with probability 1 is a cut
		m.report(Event{Load: p.load, What: Lost, Fault: by.ID})
	}
	if s != nil {
		s.inTransit--
		s.lostBy = by
		m.armRetransmitTimer(s)
	}
}

// hit tells the path's owner that the fault with this ID has affected the transmission, and whether
// it has dropped a packet. Acknowledgements do not count.
func (p *transmission) hit(fault string, lost bool) {
	if fault != "" && p.path.Hit != nil && p.kind != isAck {
		p.path.Hit(fault, lost)
	}
}

func (m *Model) schedule(p *transmission, at time.Duration) {
	m.count++
	p.at, p.order = at, m.count
	heap.Push(&m.agenda, p)
}

func (m *Model) unschedule(p *transmission) { heap.Remove(&m.agenda, p.index) }

// agendaHeap is a heap of scheduled transmissions, with the earliest on top.
type agendaHeap []*transmission

func (a agendaHeap) Len() int { return len(a) }

func (a agendaHeap) Less(i, j int) bool {
	return a[i].at < a[j].at || a[i].at == a[j].at && a[i].order < a[j].order
}

func (a agendaHeap) Swap(i, j int) {
	a[i], a[j] = a[j], a[i]
	a[i].index, a[j].index = i, j
}

func (a *agendaHeap) Push(x any) {
	p, _ := x.(*transmission)
	p.index, *a = len(*a), append(*a, p)
}

func (a *agendaHeap) Pop() any {
	last := len(*a) - 1
	p := (*a)[last]
	(*a)[last], *a = nil, (*a)[:last]
	return p
}
