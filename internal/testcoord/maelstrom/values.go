package maelstrom

import (
	"bytes"
	"slices"
	"strconv"
	"time"
)

// When a broadcast loses a value, the report shows where it got stuck. For that, the wire looks for
// chosen numbers in all messages between nodes, and remembers which messages carried them.

// Hop is one message between nodes that had a value.
type Hop struct {
	ID        int // of the message
	At        time.Duration
	Src, Dest string
	// Lost is the fault that dropped the message, or "".
	Lost string
}

// valueHops stores, for each followed value, the dropped messages that carried it, and the last
// message that did.
type valueHops map[int][]Hop

// Follow starts to track the messages that carry a value; see Way. The value must be so large that
// it can be recognized in any message between nodes, whatever its format.
func (w *Wire) Follow(value int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.values[value] = nil
}

// Follows reports whether Follow was called for a value.
func (w *Wire) Follows(value int) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	_, ok := w.values[value]
	return ok
}

// see adds a hop to each followed value that occurs in the message. lost is the fault that dropped
// the message, or "".
func (v valueHops) see(m Message, at time.Duration, lost string) {
	const most = 8 // hops for each value
	if len(v) == 0 {
		return
	}
	for number := range bytes.FieldsFuncSeq(m.Body, func(r rune) bool { return r != '.' && (r < '0' || r > '9') }) {
		whole, _, _ := bytes.Cut(number, []byte("."))
		n, _ := strconv.Atoi(string(whole)) // after an error, n is no followed value
		hops, followed := v[n]
		if !followed {
			continue
		}
		// Replace the previous hop, unless it was a loss and there is still room.
		if last := len(hops) - 1; last >= 0 && (hops[last].Lost == "" || len(hops) == most) {
			hops = hops[:last]
		}
		v[n] = append(hops, Hop{m.ID, at, m.Src, m.Dest, lost})
	}
}

// Way returns the messages with a value that were lost, and the last message with it.
func (w *Wire) Way(value int) []Hop {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.values[value])
}
