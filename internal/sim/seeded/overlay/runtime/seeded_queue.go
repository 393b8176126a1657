//go:build peerlab_seeded

// This file is added to Go's package runtime. In a deterministic run, only one goroutine runs at a
// time: it has "the turn". This file has the queue of the goroutines that wait for the turn.

package runtime

// seededQueue is a binary min-heap of the runnable goroutines. Its length is seededRun.queueLen. It
// is a static array, because the scheduler must not allocate. Unused pages cost nothing.
var seededQueue [1 << 21]seededEntry

type seededEntry struct {
	priority uint64 // see seededPriority
	g        guintptr
}

func seededPush(e seededEntry) {
	q, i := &seededQueue, seededRun.queueLen
	if i == len(q) {
		throw("too many runnable goroutines in the simulation")
	}
	seededRun.queueLen++
	for ; i > 0 && e.priority < q[(i-1)/2].priority; i = (i - 1) / 2 {
		q[i] = q[(i-1)/2]
	}
	q[i] = e
}

// seededPop removes and returns the entry with the lowest priority. The queue must not be empty.
func seededPop() seededEntry {
	seededRun.queueLen--
	q, n, i := &seededQueue, seededRun.queueLen, 0
	first, last := q[0], q[n]
	for child := 1; child < n; i, child = child, 2*child+1 {
		if child+1 < n && q[child+1].priority < q[child].priority {
			child++
		}
		if last.priority <= q[child].priority {
			break
		}
		q[i] = q[child]
	}
	q[i] = last
	return first
}
