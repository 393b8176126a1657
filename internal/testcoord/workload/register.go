package workload

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/invariant"
	"peerlab.example/peerlab/internal/testcoord/maelstrom"
)

// register is Maelstrom's workload lin-kv. Clients read, write and compare-and-set keys, and it
// checks that the operations on each key are linearizable.
type register struct {
	*nodeRun
	groups map[int]*keyGroup // by the number of the group
	keys   int               // how many keys have been used
}

// keyGroup is a group of clients that work on the same key: half of them read, and half write. A
// client gets a new process number after each unknown outcome. Once too many processes have used
// the key, the group moves on to a new one, which keeps each history cheap to check.
type keyGroup struct {
	key  int
	used map[int]bool // by process
}

func (w *register) next(c *client) *operation {
	const maxProcessesPerKey = 20
	groupSize := 2 * len(w.wire.Nodes)
	g := w.groups[c.thread/groupSize]
	if g == nil || len(g.used) >= maxProcessesPerKey && !g.used[c.process] {
		g = &keyGroup{w.firstKey + w.keys, map[int]bool{}}
		w.groups[c.thread/groupSize] = g
		w.keys++
	}
	g.used[c.process] = true
	value, newValue := w.random.IntN(5), w.random.IntN(5)
	switch {
	case c.thread%groupSize < groupSize/2:
		return newRequestFor[json.RawMessage]("value", "read", fields{"key": g.key})
	case w.random.IntN(3) == 0:
		return newRequest("write", fields{"key": g.key, "value": value})
	default:
		return newRequest("cas", fields{"key": g.key, "from": value, "to": newValue})
	}
}

// absent is the result of a read if the key does not exist, or if its value is null.
const absent = "no value"

// perform sends a request. A read of a missing key counts as a success without a value, unless the
// verdict must match that of Maelstrom, which calls it a failure.
func (w *register) perform(c *client, o *operation) {
	if c.call(o); o.missedKey() && !w.matchesMaelstrom() {
		o.Outcome, o.Result, o.value = record.OutcomeOK, new(absent), nil
	}
}

// missedKey reports whether a node has refused a read because the key does not exist.
func (o *operation) missedKey() bool {
	return o.isRead() && o.request["key"] != nil && o.refusedWith(maelstrom.KeyDoesNotExist)
}

// asRegister returns an operation for the checker.
func (o *operation) asRegister() invariant.Operation {
	out := invariant.Operation{Operation: o.Operation, Write: !o.isRead(), Name: o.Type}
	switch value, ok := answerValue[json.RawMessage](o); {
	case o.Type == "write":
		out.Value = strconv.Itoa(o.number("value"))
		out.Name += " value " + out.Value
	case o.Type == "cas":
		out.Old, out.Value = strconv.Itoa(o.number("from")), strconv.Itoa(o.number("to"))
		out.Name += " from " + out.Old + " to " + out.Value
	case ok && string(value) != "null":
		out.Value = maelstrom.Text(value)
	case ok || o.missedKey(): // perform leaves a missed key as a failure if it must match Maelstrom
		out.Value, out.Outcome = absent, record.OutcomeOK
	}
	return out
}

// histories returns the operations on each key. Each list begins with an artificial write of
// absent, which stands for the initial state.
func (w *register) histories() [][]invariant.Operation {
	start := record.Operation{Start: -2, End: -1, Outcome: record.OutcomeOK}
	all := make([][]invariant.Operation, w.keys)
	for i := range all {
		all[i] = []invariant.Operation{{Operation: start, Write: true, Value: absent}}
	}
	for _, o := range w.ops {
		i := o.number("key") - w.firstKey
		all[i] = append(all[i], o.asRegister())
	}
	return all
}

func (w *register) check() record.Verdict {
	histories, givenUp := w.histories(), 0
	for i, all := range histories {
		// Maelstrom ignores reads of a missing key or of null. So a node that forgets everything
		// passes.
		history := slices.DeleteFunc(slices.Clone(all), func(o invariant.Operation) bool {
			return w.matchesMaelstrom() && !o.Write && o.Value == absent
		})
		wrong, err := invariant.CheckOrder(history)
		switch key := w.firstKey + i; {
		case err != nil:
			givenUp++
		case wrong != nil:
			const shown = 6
			found := notLinearizable(fmt.Sprintf("key %d is not linearizable", key), wrong)
			found.Details = found.Details[max(0, len(found.Details)-shown):]
			return found
		case len(all) > len(history): // some reads were ignored, so check with them too, but only warn
			if gone, _ := invariant.CheckOrder(all); gone != nil {
				w.wire.WarnOnce("a write was lost, which Maelstrom does not detect: key %d, %s", key, gone.Message)
			}
		}
	}
	if givenUp > 0 {
		return record.Undecided.Verdict("the linearizability check gave up on %d of %d keys; use a lower rate", givenUp, w.keys)
	}
	// If most reads overlap most writes, almost any history is linearizable.
	w.noteWeakEvidence(invariant.Overlap(histories...))
	return record.CheckPassed.Verdict("%s, all linearizable", phrase.Counted(w.keys, "key"))
}
