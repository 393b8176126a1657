package record

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/encoding/protojson"

	"peerlab.example/peerlab/internal/event"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

// Event is an event of a peer. GetNode returns the peer's name.
type Event struct {
	// At is the time when the coordinator received it.
	At time.Duration
	// Life is the number of the peer's process, from 0. Each process numbers its events from 1.
	Life int
	*eventv1.Event
}

// String returns the event as it appears in messages and proofs.
func (e Event) String() string {
	return fmt.Sprintf("%.3fs %s: %s", e.At.Seconds(), e.GetNode(), event.Line(e.Event))
}

// coordinatorFields has the fields of an event that the coordinator adds.
type coordinatorFields struct {
	At   time.Duration `json:"atNs"`
	Life int           `json:"life,omitempty"`
}

// MarshalJSON writes "atNs", then "life" if the peer was restarted, then the event's fields as in
// protobuf's JSON. These are in the order of the schema, so that the same event always gives the
// same bytes.
func (e Event) MarshalJSON() ([]byte, error) {
	head, _ := json.Marshal(coordinatorFields{e.At, e.Life}) // numbers can always be encoded
	body, err := protojson.Marshal(e.Event)
	if err != nil {
		return nil, fmt.Errorf("event %d of %q: %w", e.GetSeq(), e.GetNode(), err)
	}
	if len(body) > len("{}") {
		head[len(head)-1] = ','
		head = append(head, body[1:]...)
	}
	return head, nil // encoding/json removes the random blanks of protojson
}

// UnmarshalJSON reads what MarshalJSON wrote. It ignores unknown fields.
func (e *Event) UnmarshalJSON(text []byte) error {
	var a coordinatorFields
	if err := json.Unmarshal(text, &a); err != nil {
		return err
	}
	*e = Event{At: a.At, Life: a.Life, Event: &eventv1.Event{}}
	return protojson.UnmarshalOptions{DiscardUnknown: true}.Unmarshal(text, e.Event)
}

// Skew is the maximum difference between the aligned times of two simultaneous events at different
// peers. The difference is below a millisecond unless the machine is busy.
const Skew = 5 * time.Millisecond

// processKey identifies a process of a peer.
type processKey struct {
	peer string
	n    int
}

// Aligned returns the events of all peers in the order in which they happened, with corrected
// times.
//
// Events reach the coordinator with different delays, so Aligned uses the peers' monotonic clocks.
// It shifts the clock of each process so that its event with the shortest delay keeps its arrival
// time. Events that the coordinator has added keep their time, except log lines that have a
// timestamp.
//
// A message that was both traced and logged by its application appears only once. A packet has the
// same ID at its sender and its receiver.
func (r *Run) Aligned() []Event {
	shifts := map[processKey]time.Duration{}
	for _, e := range r.Events {
		if mono := time.Duration(e.GetMonoNs()); mono != 0 && !e.OfLine() {
			of := processKey{e.GetNode(), e.Life}
			if shift, known := shifts[of]; !known || e.At-mono < shift {
				shifts[of] = e.At - mono
			}
		}
	}
	out := withoutRepeats(slices.Clone(r.Events))
	alignLines(out)
	for i, e := range out {
		if mono := time.Duration(e.GetMonoNs()); mono != 0 && !e.OfLine() {
			out[i].At = mono + shifts[processKey{e.GetNode(), e.Life}]
		}
	}
	slices.SortStableFunc(out, func(a, b Event) int { return cmp.Compare(a.At, b.At) })
	pairPackets(out)
	return out
}

// OfLine reports whether the event comes from a program's output: it is a log line, or was made
// from a log line that has a field "event".
func (e Event) OfLine() bool { return e.GetLogLine() != nil || event.FromLine(e.Event) }

// alignLines sets At of each log line to the time at which it was written. If a line has a
// timestamp, MonoNs holds it, relative to the start of the run. A line without one cannot have been
// written after the next line of its process that has one.
func alignLines(events []Event) {
	next := map[processKey]Event{}
	for i, e := range slices.Backward(events) {
		if !e.OfLine() {
			continue
		}
		of := processKey{e.GetNode(), e.Life}
		if written := time.Duration(e.GetMonoNs()); written != 0 {
			events[i].At, next[of] = written, e
		} else if later, ok := next[of]; ok && e.At <= later.At {
			// Times are compared because the record stores some lines of a long log out of order.
			events[i].At = min(e.At, time.Duration(later.GetMonoNs()))
		}
	}
}

// History is a run up to a given time, prepared for queries about its peers.
type History struct {
	End time.Duration
	// Peers are the names of all peers, in the order of the suite.
	Peers []string
	// Events are in the order in which they happened. Of has the same events, by peer. Both omit
	// log lines and traces of connections and packets.
	Events []Event
	Of     map[string][]Event
	// Lives has the processes of each peer, in order. One that has not ended lasts until End.
	Lives map[string][]Life

	faults []Fault // in the order in which they started
}

// Until returns the history of a run up to a time.
func (r *Run) Until(end time.Duration) *History {
	h := &History{End: end, Peers: r.Peers, Of: map[string][]Event{}, Lives: map[string][]Life{}}
	for _, l := range r.Lives {
		if l.From > end {
			continue
		}
		if !l.Ended() || l.To > end {
			l.To, l.End = end, ""
		}
		// At the time end, the process was still starting.
		if l.Ready > end || l.neverReady() && !l.Ended() {
			l.Ready, l.State = 0, Starting
		}
		h.Lives[l.Peer] = append(h.Lives[l.Peer], l)
	}
	for _, e := range r.Aligned() {
		if e.At <= end && !e.CapturedOutside() {
			h.Events = append(h.Events, e)
			h.Of[e.GetNode()] = append(h.Of[e.GetNode()], e)
		}
	}
	h.findFaults()
	return h
}

// LifeAt returns the latest life of a peer at time t, and whether it was still running.
func (h *History) LifeAt(peer string, t time.Duration) (l Life, running bool) {
	if n := h.livesStarted(peer, t); n > 0 {
		l = h.Lives[peer][n-1]
		running = !l.Ended() || t < l.To
	}
	return l, running
}

// livesStarted returns how many lives of a peer had started at time t.
func (h *History) livesStarted(peer string, t time.Duration) int {
	n := 0
	for _, l := range h.Lives[peer] {
		if l.From <= t {
			n++
		}
	}
	return n
}

// MembersAt returns the members as a peer saw them at time t. A restarted peer sees none at first.
func (h *History) MembersAt(peer string, t time.Duration) Members {
	out := Members{}
	life := h.livesStarted(peer, t) - 1
	for _, e := range h.Of[peer] {
		if e.Life == life && e.At <= t {
			out.Take(e)
		}
	}
	return out
}
