package maelstrom

import (
	"bytes"
	"slices"
	"strconv"
	"time"
)

// FirstValue is the first value that workloads send. It is so large that the values can be recognized
// in any message between nodes, whatever its form.
const FirstValue = 1_000_000

// Hop is one message between nodes that had a value.
type Hop struct {
	ID        int // of the message
	At        time.Duration
	Src, Dest string
	// Lost is the fault that dropped the message, or "".
	Lost string
}

// values remembers the way of each value: its lost messages, and the last one.
type values map[int][]Hop

// see looks for values in a message.
func (v values) see(m Message, at time.Duration, lost string) {
	const digits, most = 7, 8 // most hops for each value
	for number := range bytes.FieldsFuncSeq(m.Body, func(r rune) bool { return r != '.' && (r < '0' || r > '9') }) {
		whole, _, _ := bytes.Cut(number, []byte("."))
		if len(whole) != digits || whole[0] == '0' {
			continue
		}
		n, _ := strconv.Atoi(string(whole)) // it has only digits
		hops := v[n]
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
