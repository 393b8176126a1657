//go:build peerlab_seeded

package seeded

import (
	"hash/fnv"
	"runtime"
	"time"
	_ "unsafe" // for go:linkname
)

// Built reports whether this program has the overlay.
const Built = true

// Run calls bubble in a group. That function must run one bubble.
func Run(g Group, bubble func()) (o Order) {
	runtime.SeededBegin()
	defer func() { o.Turns, o.Sum, o.Disturbed = runtime.SeededEnd() }()
	g.Do(bubble)
	return o
}

// Outside calls f while the run stands still. Use it for the locks and channels that goroutines outside of
// the run share. f must not start, wake or wait for goroutines of the run.
func Outside(f func()) { runtime.SeededOutside(f) }

//go:linkname startingStackSize runtime.startingStackSize
var startingStackSize uint32

// StartStacksAt sets the stack size of new goroutines, a power of two, until the next garbage collection.
func StartStacksAt(bytes uint32) { startingStackSize = bytes }

// period is how long a peer draws from the same streams, as in package machine. So if a fault is removed
// from a run, the later random timeouts stay the same.
const period = 100 * time.Millisecond

// Group stands for a process. Its random numbers do not depend on what other groups draw.
type Group struct{ state *runtime.SeededGroup }

// Peer returns the group for all lives of a peer. The seed shuffles its goroutines. output gets what they
// print, and may be nil.
func Peer(seed uint64, name string, output func(text string)) Group {
	h := fnv.New64a()
	_, _ = h.Write([]byte(name))
	const spread = 0x9e3779b97f4a7c15 // so that similar seeds and similar names do not cancel out
	return Group{&runtime.SeededGroup{Name: name, Print: output, Seed: h.Sum64() + seed*spread, Period: int64(period)}}
}

// Coordinator returns a group whose goroutines run before those of peers, in the order in which they
// became runnable. So peers cannot tell whether chaos or a block "faults" injects a fault.
func Coordinator(seed uint64) Group {
	return Group{&runtime.SeededGroup{Seed: seed, Period: 1, Coordinates: true}}
}

// Do calls f with the random numbers of the group. The goroutines that f starts belong to the group, and
// so do theirs. What a peer does in the coordinator's group does not change its later random numbers.
func (g Group) Do(f func()) { runtime.SeededIn(g.state, f) }
