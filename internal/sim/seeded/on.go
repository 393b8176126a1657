//go:build peerlab_seeded

package seeded

import (
	"hash/fnv"
	"runtime"
	"testing/synctest"
	"time"
	_ "unsafe" // for go:linkname
)

// This file is the API of the deterministic runtime, which changes Go's own. In it, one goroutine
// runs at a time, in virtual time and in an order that a seed decides. That goroutine "has the
// turn". Each goroutine belongs to a Group, which stands for a process.

// Built reports whether this program was built with the deterministic runtime.
const Built = true

// Suspend stops the rest of the program, and moves the caller into real time, until it calls resume. The
// goroutines that it starts meanwhile stay in real time.
func Suspend() (resume func()) {
	synctest.Wait() // so that goroutines of init do not contend with those in real time
	return runtime.SeededSuspend().Resume
}

// Run calls f in the group g and in virtual time. Call it between Suspend and resume: the stopped
// program continues while f runs. It returns when f does, with a summary of the order in which
// goroutines ran.
func Run(g Group, f func()) (o Order) {
	o.Turns, o.Sum, o.Disturbed = runtime.SeededRun(g.state, f)
	return o
}

// Holder returns the ID of the goroutine that has the turn, and its peer. Any goroutine may call it.
func Holder() (goroutine uint64, peer string) { return runtime.SeededHolder() }

// Outside calls f while the run stands still. Use it for the locks and channels that goroutines outside of
// the run share. f must not start, wake or wait for goroutines of the run.
func Outside(f func()) { runtime.SeededOutside(f) }

//go:linkname startingStackSize runtime.startingStackSize
var startingStackSize uint32

// StartStacksAt sets the stack size of new goroutines, a power of two, until the next garbage collection.
func StartStacksAt(bytes uint32) { startingStackSize = bytes }

// period is the interval at which a peer's random streams are reseeded, as in package machine. So
// if a fault is removed from a run, the later random timeouts stay the same.
const period = 100 * time.Millisecond

// Group stands for a process. Its random numbers do not depend on what other groups draw.
type Group struct{ state *runtime.SeededGroup }

// Peer returns the group of a peer. The seed shuffles its goroutines.
func Peer(seed uint64, name string) Group {
	h := fnv.New64a()
	_, _ = h.Write([]byte(name))
	const spread = 0x9e3779b97f4a7c15 // so that similar seeds and similar names do not cancel out
	return Group{&runtime.SeededGroup{Name: name, Seed: h.Sum64() + seed*spread, Period: int64(period)}}
}

// Coordinator returns the group for the code that drives a test. Its goroutines run before those of
// peers, in the order in which they became runnable. So a run is the same whether a fault is
// injected by random chaos, or by a "faults" block of the suite that replays it. Its random streams
// are reseeded each nanosecond, so they do not depend on earlier draws. With ExactClock, a group
// sees the virtual time itself, whereas a peer's clock may run ahead of it.
func Coordinator(seed uint64) Group {
	return Group{&runtime.SeededGroup{Seed: seed, Period: 1, IsCoordinator: true, ExactClock: true}}
}

// Network returns a group for the timers of the network, which must outlive the peer that has set them.
func Network(seed uint64) Group {
	return Group{&runtime.SeededGroup{Seed: seed, Period: int64(period), ExactClock: true}}
}

// Next returns the group for a peer that starts again, with s to serve its calls to the operating
// system. It continues the random streams of g.
func (g Group) Next(s System) Group { return Group{g.state.Next(s)} }

// SetSkew sets how far time.Now is ahead. Timers and the monotonic clock do not change.
func (g Group) SetSkew(ahead time.Duration) { g.state.SetSkew(int64(ahead)) }

// SetFrozen stops the group's goroutines, or continues them.
func (g Group) SetFrozen(frozen bool) { g.state.SetFrozen(frozen) }

// Hurry shortens the group's sleeps and timeouts by a factor, for the rest of its life. It lets a
// killed peer finish its shutdown sooner.
func (g Group) Hurry(factor int64) { g.state.Hurry(factor) }

// SkipDiskAfter lets only that many more syncs of the group take virtual time. After them, its
// writes and syncs are nearly instant.
func (g Group) SkipDiskAfter(syncs int) { g.state.SkipDiskAfter(syncs) }

// Goroutines returns the group's goroutines, except the caller and those in system calls. It does not affect
// the run.
func (g Group) Goroutines() (all []Goroutine) {
	Outside(func() {
		for _, found := range g.state.Goroutines() {
			all = append(all, Goroutine(found))
		}
	})
	return all
}

// End stops the group's goroutines forever. One that holds a lock first runs until it has released it.
func (g Group) End() { g.state.End() }

// Do calls f with the random numbers of the group. The goroutines that f starts belong to the
// group, and so do theirs. The caller's own random numbers stay as they are, whatever f draws.
func (g Group) Do(f func()) { runtime.SeededDoInGroup(g.state, f) }
