package txn

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
)

// edge is a dependency: the transaction from must come before the transaction to.
type edge struct {
	from, to int
	dependencyKind
	*write // the write of ww, wr, rw and conflict; for other kinds, a dummy, so that String can read it
}

// dependencyKind is how it is known that one transaction came before another.
type dependencyKind int

const (
	ww       dependencyKind = iota // the second wrote to a key after the first
	wr                             // the second read a write of the first
	rw                             // the first missed a write of the second
	conflict                       // like rw, but both wrote to one key, so snapshot isolation forbids even two in a row
	realtime                       // the first ended before the second began
	session                        // like realtime, and both have the same client
)

// dependencyRules has, for each kind of edge, the weakest level at which it counts in a cycle, and
// its explanation. The arguments of that text are the two transactions, and the key and the value
// of the write.
var dependencyRules = [...]struct {
	level Level
	text  string
}{
	ww:       {ReadUncommitted, "its value in key %[3]s came before the %[4]d written by T%[2]d"},
	wr:       {ReadCommitted, "T%[2]d read the %[4]d that T%[1]d wrote to key %[3]s"},
	rw:       {SnapshotIsolation, "it read key %[3]s and missed the %[4]d written by T%[2]d"},
	conflict: {SnapshotIsolation, "it read key %[3]s and missed the %[4]d written by T%[2]d"},
	realtime: {StrictSerializable, "it ended before T%[2]d began"},
	session:  {StrictSerializable, "its client sent T%[2]d later"},
}

// isTimeOrder reports whether edges of this kind come from timing, and not from data.
func (k dependencyKind) isTimeOrder() bool { return k == realtime || k == session }

func (e edge) String() string {
	return fmt.Sprintf("T%[1]d came before T%[2]d, because "+dependencyRules[e.dependencyKind].text, e.from, e.to, e.Key, e.Value)
}

func (c *checker) addEdge(from, to int, kind dependencyKind, w *write) {
	if from != to && from != nobody {
		c.graph[from] = append(c.graph[from], edge{from, to, kind, w})
	}
}

// addWriteOrder notes that a write came after another one. before is nil for the time before all
// writes.
func (c *checker) addWriteOrder(k *key, before, w *write) {
	k.next[before] = append(k.next[before], w)
	if before != nil {
		c.addEdge(before.txn, w.txn, ww, w)
	}
}

// orderWrites adds the ww edges of a key. For a list, the longest read shows the order of the
// writes, and all writes that it lacks came later. For a register, all writes follow the initial
// state. Any further order comes from transactions that read it and then wrote it, which checkReads
// has already added.
func (c *checker) orderWrites(k *key) {
	// Read-uncommitted drops transactions with an unknown outcome from the graph. An extra edge
	// from lastOK, the last write that is known to have committed, bridges them.
	var last, lastOK *write
	follow := func(w *write) {
		c.addWriteOrder(k, last, w)
		if last != lastOK {
			c.addWriteOrder(k, lastOK, w)
		}
	}
	if !k.register && k.longest != nil {
		for _, w := range k.longest.saw {
			c.checkAppendOrder(k, w)
			follow(w)
			w.placed, last = true, w
			if c.txns[w.txn].Outcome == OK {
				lastOK = w
			}
		}
	}
	for _, value := range slices.Sorted(maps.Keys(k.writes)) {
		if w := k.writes[value]; !w.placed {
			follow(w)
		}
	}
}

// checkAppendOrder checks that the longest read of a list has, before w, all values that w's
// transaction appended earlier. The writes before w in that read must be marked as placed.
func (c *checker) checkAppendOrder(k *key, w *write) {
	for _, s := range c.txns[w.txn].Steps[:w.step] {
		if !s.isRead() && s.Key == k.name && !k.writes[s.Value].placed {
			c.add("incompatible-order", []int{w.txn, k.longest.txn},
				"T%d appended %d and then %d to key %s, but T%d read %d without %d before it",
				w.txn, s.Value, w.Value, k.name, k.longest.txn, w.Value, s.Value)
		}
	}
}

// orderReads adds the edges of the reads of a key: from the last write that a read saw, and to the
// next writes, which it missed.
func (c *checker) orderReads(k *key) {
	const most = 100 // limits the memory if a database does not show new writes
	for _, r := range k.reads {
		if !k.register && !c.checkOrder(r, k.longest) {
			continue
		}
		if w := r.last(); w != nil {
			c.addEdge(w.txn, r.txn, wr, w)
		}
		next := k.next[r.last()]
		for _, w := range next[:min(len(next), most)] {
			kind := rw
			if slices.ContainsFunc(c.txns[r.txn].Steps, func(s Step) bool {
				return !s.isRead() && lastWrite(c.txns[w.txn].Steps, s.Key) >= 0
			}) {
				kind = conflict
			}
			c.addEdge(r.txn, w.txn, kind, w)
		}
	}
}

// checkOrder reports whether a read of a list shows the beginning of the longest read.
func (c *checker) checkOrder(r, longest *read) bool {
	for i, w := range r.saw {
		if other := longest.saw[i]; w != other {
			c.add("incompatible-order", []int{longest.txn, r.txn}, "T%d read %d from key %s at the position where T%d read %d",
				r.txn, w.Value, w.Key, longest.txn, other.Value)
			return false
		}
	}
	return true
}

// orderSessions links each transaction that succeeded to the next ones of its client.
func (c *checker) orderSessions() {
	starts := make([]int, len(c.txns))
	for t := range starts {
		starts[t] = t
	}
	slices.SortStableFunc(starts, func(a, b int) int { return cmp.Compare(c.txns[a].Start, c.txns[b].Start) })
	latest := map[int]int{} // by process
	for _, t := range starts {
		txn := c.txns[t]
		if before, ok := latest[txn.Process]; ok {
			c.addEdge(before, t, session, &write{})
		}
		if txn.Outcome == OK {
			latest[txn.Process] = t
		}
	}
}

// orderTimes links the transactions that ended before others began. It leaves out links that follow
// from two others.
func (c *checker) orderTimes() {
	var ends, starts []int
	for t, txn := range c.txns {
		if txn.Outcome == OK {
			ends = append(ends, t)
		}
		starts = append(starts, t)
	}
	slices.SortFunc(ends, func(a, b int) int { return cmp.Compare(c.txns[a].End, c.txns[b].End) })
	slices.SortFunc(starts, func(a, b int) int { return cmp.Compare(c.txns[a].Start, c.txns[b].Start) })
	var latest []int // the ended transactions, without those that ended before another of them began
	for _, t := range starts {
		for ; len(ends) > 0 && c.txns[ends[0]].End < c.txns[t].Start; ends = ends[1:] {
			latest = slices.DeleteFunc(latest, func(old int) bool { return c.txns[old].End < c.txns[ends[0]].Start })
			latest = append(latest, ends[0])
		}
		for _, before := range latest {
			c.addEdge(before, t, realtime, &write{})
		}
	}
}
