package transit

import (
	"container/heap"
	"time"
)

// Model has all data that is under way. It is not safe for concurrent use. Times count from any fixed
// moment.
type Model struct {
	seed     uint64
	now      time.Duration
	count    uint64    // the parcels that were scheduled so far
	agenda   agenda    // the parcels that fly, leave a queue next, or are timers
	outcomes []Outcome // for Next
	spare    []*parcel // packets that have arrived, for Send to use again

	queues  map[queueKey]*queue // those that are busy
	ways    map[wayKey]*wayState
	held    map[pair][]*parcel // the packets that wait to be overtaken
	flying  int                // see Flying
	traffic map[string]*Traffic

	streams    map[Stream]*stream
	stalled    map[Stream]pair // the streams that wait for a timer, or for the end of a cut
	lastStream Stream
}

// pair is one direction between two hosts.
type pair struct{ from, to string }

// New returns a model in which nothing is under way. Its random choices depend on the seed. Those for
// one way do not depend on the traffic and the faults of other ways.
func New(seed uint64) *Model {
	return &Model{
		seed: seed, queues: map[queueKey]*queue{}, ways: map[wayKey]*wayState{}, held: map[pair][]*parcel{},
		traffic: map[string]*Traffic{}, streams: map[Stream]*stream{}, stalled: map[Stream]pair{},
	}
}

// Outcome is something that has happened to a load.
type Outcome struct {
	Load Load
	What What
	// Bytes belongs to Arrived, for a stream.
	Bytes int
	// Fault belongs to Lost. It is "" if no fault is the cause.
	Fault string
}

// What is the kind of an Outcome.
type What int

// The kinds of outcomes.
const (
	Arrived What = iota // a packet, or the next bytes of a stream
	Ended               // the end of a stream has arrived, and the stream is closed
	Lost                // a packet is lost, or a cut has stopped a segment of a stream
	Drained             // a stream has sent bytes that had to wait; see Unsent
)

// parcel is a packet, a segment of a stream, an acknowledgement, or the timer of a stream.
type parcel struct {
	kind    parcelKind
	load    Load
	path    Path
	stream  Stream
	segment segment // that it carries, or acknowledges
	size    int     // its bytes without headers
	packets int     // how many IP packets it stands for

	at    time.Duration // its time in the agenda
	order uint64        // breaks ties in the agenda
	index int           // its place in the agenda

	passed  int  // the rank of the last queue that it has entered, or flightRank
	counted bool // as sent
	inQueue
	inFlight
}

type parcelKind uint8

const (
	isPacket parcelKind = iota
	isSegment
	isAck
	isTimer
)

func (p *parcel) pair() pair { return pair{p.path.From, p.path.To} }

// Send sends a packet with size bytes of data. It returns the ID of the fault that drops it at once, or "".
// Next reports that loss, too.
func (m *Model) Send(now time.Duration, l Load, size int) (lostBy string) {
	m.now = max(m.now, now)
	p := m.newParcel()
	p.kind, p.load, p.path, p.size, p.packets = isPacket, l, l.Path(false), size, 1
	earlier := len(m.outcomes)
	m.forward(p)
	if len(m.outcomes) > earlier && m.outcomes[earlier].What == Lost {
		return m.outcomes[earlier].Fault
	}
	return ""
}

func (m *Model) newParcel() (p *parcel) {
	last := len(m.spare) - 1
	if last < 0 {
		return new(parcel)
	}
	p, m.spare = m.spare[last], m.spare[:last]
	return p
}

// Due returns when Next has work to do. ok is false if nothing can happen by itself.
func (m *Model) Due() (at time.Duration, ok bool) {
	switch {
	case len(m.outcomes) > 0:
		return m.now, true
	case len(m.agenda) > 0:
		return m.agenda[0].at, true
	}
	return 0, false
}

// Next returns the next outcome up to a time. ok is false if there is none.
func (m *Model) Next(now time.Duration) (o Outcome, ok bool) {
	for len(m.outcomes) == 0 && len(m.agenda) > 0 && m.agenda[0].at <= now {
		p := m.agenda[0]
		m.cancel(p)
		m.now = max(m.now, p.at)
		switch {
		case p.kind == isTimer:
			m.timeOut(m.streams[p.stream])
		case p.queue != nil:
			m.leaveQueue(p)
		default:
			m.land(p)
		}
	}
	if len(m.outcomes) == 0 {
		return o, false
	}
	o, m.outcomes[0] = m.outcomes[0], Outcome{}
	if len(m.outcomes) == 1 {
		m.outcomes = m.outcomes[:0] // keeps the room for the next
	} else {
		m.outcomes = m.outcomes[1:]
	}
	return o, true
}

func (m *Model) report(o Outcome) { m.outcomes = append(m.outcomes, o) }

// forward takes a parcel to the next part of its path: a queue, its flight, or its receiver.
func (m *Model) forward(p *parcel) {
	next, waits := p.nextQueue()
	if !p.counted && (!waits || next.Kind != Uplink) {
		m.countSent(p)
	}
	switch {
	case waits:
		m.enterQueue(p, next)
	case p.passed < flightRank:
		m.fly(p)
	default:
		m.arrive(p)
	}
}

func (m *Model) arrive(p *parcel) {
	m.countReceived(p)
	switch s := m.streams[p.stream]; {
	case p.kind == isPacket:
		m.report(Outcome{Load: p.load, What: Arrived})
		*p = parcel{}
		m.spare = append(m.spare, p)
	case s == nil: // it was closed meanwhile
	case p.kind == isSegment:
		m.receive(s, p)
	default:
		m.acknowledge(s, p)
	}
}

// lose drops a parcel. by is the zero Fault if no fault has caused the loss.
func (m *Model) lose(p *parcel, by Fault) {
	p.hit(by.ID, p.kind == isPacket)
	s := m.streams[p.stream]
	if p.kind == isPacket || p.kind == isSegment && s != nil && by.Lost >= 1 {
		m.report(Outcome{Load: p.load, What: Lost, Fault: by.ID})
	}
	if s != nil {
		s.underWay--
		s.lostBy = by
		m.watch(s)
	}
}

func (p *parcel) hit(fault string, lost bool) {
	if fault != "" && p.path.Hit != nil && p.kind != isAck {
		p.path.Hit(fault, lost)
	}
}

func (m *Model) schedule(p *parcel, at time.Duration) {
	m.count++
	p.at, p.order = at, m.count
	heap.Push(&m.agenda, p)
}

func (m *Model) cancel(p *parcel) { heap.Remove(&m.agenda, p.index) }

// agenda is a heap with the earliest parcel on top.
type agenda []*parcel

func (a agenda) Len() int { return len(a) }

func (a agenda) Less(i, j int) bool {
	return a[i].at < a[j].at || a[i].at == a[j].at && a[i].order < a[j].order
}

func (a agenda) Swap(i, j int) {
	a[i], a[j] = a[j], a[i]
	a[i].index, a[j].index = i, j
}

func (a *agenda) Push(x any) {
	p, _ := x.(*parcel)
	p.index, *a = len(*a), append(*a, p)
}

func (a *agenda) Pop() any {
	last := len(*a) - 1
	p := (*a)[last]
	(*a)[last], *a = nil, (*a)[:last]
	return p
}
