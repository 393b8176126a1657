package host

import (
	"encoding/json"
	"maps"
	"net/netip"
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/network/nat"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/sim/machine"
	"peerlab.example/peerlab/internal/testcoord/crew"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

// trace has what the host captures of the peers: their output, and what became of their packets and
// connections. The host normally writes these events straight to the record of the run. So they
// cost the simulated coordinator no work, and do not change the run. The coordinator gets only the
// events that a program announces in special log lines (event.FromLine) and the panics of HTTP
// handlers, until it asks for all with sim.Reveal.
type trace struct {
	runStart     time.Duration // the time of the world at which the run began
	ownProtocols bool          // whether the peers use peerlab's gossip and gRPC
	peers        []peerTrace   // by the index of the peer; nil outside of the run

	udp bool // whether any machine has sent a packet

	// A flow is a series of similar packets or connections. Its first one becomes an event and
	// opens a window of time, in which further ones are only counted. repeats has these counts.
	repeats map[flowKey]uint32
	windows []countingWindow // the earliest end first

	drops nat.DropLog // what has happened at routers

	revealed bool           // after sim.Reveal, the coordinator records all events
	waiting  []record.Event // the events that it has not fetched yet
}

// peerTrace is the part of the trace about one peer.
type peerTrace struct {
	// starts is how often the peer's program has started.
	starts int
	lines  crew.LogLines
	// log and net limit how many of the peer's log lines and network events get into the record.
	log, net record.Excerpt
	// errors are the latest log lines at the level error. Copies of the trace share this slice, so
	// it is never changed in place.
	errors []record.Event
	// unleveled is like errors, for the lines on standard error that have no level.
	unleveled []record.Event
}

// errorsKept limits peerTrace.errors.
const errorsKept = 32

// flowKey has what the packets or connections of one event have in common.
type flowKey struct {
	what, protocol, fault string
	from, to              int // indexes of peers
	port                  uint16
}

// countingWindow is a time in which repeats of a flow are only counted.
type countingWindow struct {
	flowKey
	end time.Duration
}

const windowLength = time.Second

func (t *trace) clone() trace {
	c := *t
	c.peers, c.repeats = slices.Clone(t.peers), maps.Clone(t.repeats)
	c.windows, c.waiting = slices.Clone(t.windows), slices.Clone(t.waiting)
	c.drops = t.drops.Clone()
	for i := range c.peers {
		c.peers[i].log, c.peers[i].net = t.peers[i].log.Clone(), t.peers[i].net.Clone()
		c.peers[i].lines = t.peers[i].lines.Clone()
	}
	return c
}

// beginTrace starts the trace. text is the JSON of a sim.TraceArgs.
func (l *simulatedLab) beginTrace(w *machine.World, text string) {
	var t sim.TraceArgs
	_ = json.Unmarshal([]byte(text), &t) // valid, because the coordinator has encoded it
	l.trace = trace{
		runStart: w.Now() - t.Now, ownProtocols: t.Members, peers: make([]peerTrace, len(l.peers)), repeats: map[flowKey]uint32{},
	}
}

// tracedPeer returns the index of the peer at an address, and whether the trace has such a peer.
func (l *simulatedLab) tracedPeer(ip netip.Addr) (int, bool) {
	if !ip.Is4() {
		return 0, false
	}
	i := sim.Number(ip) - 1
	simulated := ip.As4()[0] == coordinatorIP.As4()[0] // all machines are in 10.0.0.0/8
	return i, simulated && i >= 0 && i < len(l.trace.peers)
}

// traceOutput records the output of a peer's program.
func (l *simulatedLab) traceOutput(w *machine.World, m *machine.Machine, b []byte, stderr bool) {
	i, ok := l.tracedPeer(m.IP)
	if !ok {
		return
	}
	p := &l.trace.peers[i]
	lines := p.lines.Add(b)
	l.addLines(w, i, lines)
	if stderr {
		for _, e := range lines {
			p.unleveled = record.AppendUnleveled(p.unleveled, l.trace.eventOf(i, w.Now(), e))
		}
	}
}

// eventOf returns an event of a peer at a time of the world, as the record has it.
func (t *trace) eventOf(peer int, at time.Duration, e *eventv1.Event) record.Event {
	return record.Event{At: at - t.runStart, Life: max(0, t.peers[peer].starts-1), Event: e}
}

// traceEnd records the last line of a peer's program.
func (l *simulatedLab) traceEnd(w *machine.World, m *machine.Machine) {
	if i, ok := l.tracedPeer(m.IP); ok {
		l.addLines(w, i, l.trace.peers[i].lines.End())
	}
}

func (l *simulatedLab) addLines(w *machine.World, peer int, lines []*eventv1.Event) {
	l.endExpiredWindows(w)
	for _, e := range lines {
		l.addEvent(w, peer, w.Now(), e, &l.trace.peers[peer].log)
	}
	if warning := l.trace.peers[peer].lines.TruncationWarning(l.peers[peer]); warning != nil {
		l.write(record.Change{Warning: warning})
	}
}

// traceDelivery records what became of a connection or a packet between two peers. The first of a
// flow becomes an event at once. Its repeats are counted, and become one event at the end of the
// window.
func (l *simulatedLab) traceDelivery(w *machine.World, f machine.Delivery) {
	t := &l.trace
	t.udp = t.udp || f.Packet
	from, fromPeer := l.tracedPeer(f.From.Addr())
	to, toPeer := l.tracedPeer(f.To.Addr())
	ownTraffic := t.ownProtocols && f.Unnamed() // its ports look like those of gossip or gRPC
	if !fromPeer || !toPeer || from == to || ownTraffic {
		return
	}
	l.endExpiredWindows(w)
	k := flowKey{what: f.What, protocol: "tcp", fault: f.Fault, from: from, to: to, port: f.To.Port()}
	if f.Packet {
		k.protocol = "udp"
	}
	if _, open := t.repeats[k]; open {
		t.repeats[k]++
		return
	}
	t.repeats[k] = 0
	t.windows = append(t.windows, countingWindow{k, w.Now() + windowLength})
	l.addFlow(w, k, w.Now(), 1)
}

// traceRouted notes a packet at a router, and records it if it was dropped.
func (l *simulatedLab) traceRouted(w *machine.World, r machine.Routed) {
	r.From, r.To = l.name(r.Sender), l.name(r.Receiver) // fields of the embedded r.Packet
	l.trace.drops.Add(w.Now()-l.trace.runStart, r.Packet)
	if from, ok := l.tracedPeer(r.Sender); ok && r.Why != "" {
		l.endExpiredWindows(w)
		l.addEvent(w, from, w.Now(), event.RouterDrop(r.Packet), &l.trace.peers[from].net)
	}
}

// endExpiredWindows records the repeats in the windows that are over.
func (l *simulatedLab) endExpiredWindows(w *machine.World) { l.endWindows(w, w.Now()) }

// endWindows records the repeats in the windows that end by a time, which may be in the future.
func (l *simulatedLab) endWindows(w *machine.World, until time.Duration) {
	t := &l.trace
	for len(t.windows) > 0 && t.windows[0].end <= until {
		first := t.windows[0]
		if n := t.repeats[first.flowKey]; n > 0 {
			l.addFlow(w, first.flowKey, min(first.end, w.Now()), n)
		}
		delete(t.repeats, first.flowKey)
		t.windows = t.windows[1:]
	}
}

func (l *simulatedLab) addFlow(w *machine.World, k flowKey, at time.Duration, count uint32) {
	l.addEvent(w, k.from, at, &eventv1.Event{What: &eventv1.Event_NetTrace{NetTrace: &eventv1.NetTrace{
		What: k.what, Protocol: k.protocol, From: l.peers[k.from], To: l.peers[k.to], Port: uint32(k.port),
		Fault: k.fault, Count: count,
	}}}, &l.trace.peers[k.from].net)
}

// addEvent records an event of a peer at a time of the world. It either queues the event for the
// coordinator, or writes it to the record if the excerpt admits it.
func (l *simulatedLab) addEvent(w *machine.World, peer int, at time.Duration, e *eventv1.Event, excerpt *record.Excerpt) {
	t := &l.trace
	e.Node, e.Time = l.peers[peer], timestamppb.New(w.Epoch.Add(at))
	captured := t.eventOf(peer, at, e)
	if captured.IsError() {
		kept := t.peers[peer].errors
		excess := max(0, len(kept)+1-errorsKept)
		t.peers[peer].errors = append(slices.Clip(kept[excess:]), captured) // Clip forces a copy
	}
	if t.revealed || event.FromLine(e) || crew.IsHandlerPanic(e) {
		t.waiting = append(t.waiting, captured)
		if len(t.waiting) == 1 { // one signal is enough, because the coordinator fetches all
			signalCoordinator(w, sim.MoreCaptured)
		}
	} else if excerpt.Add(captured) {
		l.write(record.Change{Event: &captured})
	}
}

func (l *simulatedLab) write(c record.Change) { sim.WriteChange(l.record, c) }

// endExcerpts ends each peer's excerpts, which limit how many of its events are recorded. It writes
// what they have held back, and returns the events that they have kept.
func (l *simulatedLab) endExcerpts() (events []record.Event) {
	for i := range l.trace.peers {
		p := &l.trace.peers[i]
		events = append(events, p.log.End(crew.LeftOutLines, l.write)...)
		events = append(events, p.net.End(crew.LeftOutTraces, l.write)...)
	}
	return events
}

// sendPendingEvents hands the queued events to the coordinator. The coordinator is a simulated
// process, so it gets answers as files on its disk.
func (l *simulatedLab) sendPendingEvents(w *machine.World) {
	writeAnswer(w, sim.CapturedFile, l.trace.waiting)
	l.trace.waiting = nil
}

// sendLogLines answers sim.SearchLogs.
func (l *simulatedLab) sendLogLines(w *machine.World, value string) {
	var all []record.Event
	for _, p := range l.trace.peers {
		if value == "" {
			all = slices.Concat(all, p.errors, p.unleveled)
		} else {
			all = append(all, record.LinesWith(p.log.Kept(), value)...)
		}
	}
	writeAnswer(w, sim.LogLinesFile, all)
}

// reveal hands the events so far to the coordinator, which gets all further ones too.
func (l *simulatedLab) reveal(w *machine.World) {
	writeAnswer(w, sim.RevealedFile, l.endExcerpts())
	l.trace.revealed = true
}

// endTrace writes all outstanding events to the record, and stops tracing.
func (l *simulatedLab) endTrace(w *machine.World) {
	l.endWindows(w, w.Now()+windowLength)
	l.endExcerpts()
	for _, e := range l.trace.waiting {
		l.write(record.Change{Event: &e})
	}
	l.trace = trace{}
}
