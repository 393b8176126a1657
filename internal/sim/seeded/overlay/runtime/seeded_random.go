//go:build peerlab_seeded

// This file is added to Go's package runtime. It generates the random numbers of a run.
//
// A small change of a run, such as one fault less, must change few of its other random choices.
// Otherwise shrinking would lose the failure. So there are many independent streams: one for each
// group, origin (see seededOrigin) and purpose. They are reseeded in each Period of virtual time,
// so one more draw does not shift the numbers of later periods.

package runtime

import _ "unsafe" // for go:linkname

// Each purpose has its own stream of numbers, so one more map changes no timeout.
const (
	// These streams belong to a goroutine, and are reseeded when it is woken. So it matters little
	// which goroutine fills a shared cache.
	seededChoiceStream = iota // select, and timers of equal time
	seededOrderStream         // priorities, and whether to yield
	seededMapStream           // hash seeds and iteration

	// These belong to its group.
	seededWakeStream     // seeds of the streams above
	seededIdentityStream // of pointers
	seededProgramStream  // math/rand, crypto/rand and hash/maphash
	seededTempStream     // names of temporary files; other runs may have taken some
	seededStreamCount
)

// SeededWakeState is the part of seededG that is reset whenever the goroutine is woken.
type SeededWakeState struct {
	streams [seededWakeStream]uint64
	noYield bool // it is in a sync.Once or a callback from C, and does not yield at random
}

// SeededDoInGroup calls f with the random numbers of a group. The goroutines and timers that f starts belong to
// that group. The caller's own numbers stay as they are.
func SeededDoInGroup(group *SeededGroup, f func()) {
	gp := getg()
	if group == nil || !gp.seeded.simulated {
		f()
		return
	}
	r, saved := &gp.seeded, gp.seeded
	defer func() {
		*r = saved
		seededSetDebugVars(gp)
	}()
	r.group, r.origin, r.inSharedOnce, r.isCoordinator = group, 0, false, r.isCoordinator || group.IsCoordinator
	seededSetDebugVars(gp)
	f()
}

// seededOrigin returns the origin of a goroutine whose go statement is at pc: a hash of the file's
// base name. Unlike the address or the function, that does not depend on inlining, so a build for a
// debugger has the same run.
func seededOrigin(pc uintptr) uint8 {
	file, _ := funcline1(findfunc(pc), pc-1, false)
	var hash uint64
	for i := len(file) - 1; i >= 0 && file[i] != '/'; i-- {
		hash = hash*31 + uint64(file[i])
	}
	return uint8(seededMix(hash) % uint64(len(SeededGroup{}.byOrigin)))
}

// seedsMap reports whether runtime.rand must act as seededMapRand. The compiler calls it for maps on
// the stack. The runtime also calls it to start a thread, but holds a lock then.
//
//go:nosplit
func (gp *g) seedsMap() bool { return gp.m.locks == 0 && gp.inRun() }

// seededNext and seededMix are SplitMix64.
//
//go:nosplit
func seededNext(state *uint64) uint64 {
	*state += 0x9e3779b97f4a7c15
	return seededMix(*state)
}

//go:nosplit
func seededMix(x uint64) uint64 {
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}

// draw returns the next number of a stream. The coordinator's goroutines use the streams of their
// group for all purposes.
//
//go:nosplit
func (gp *g) draw(stream int) uint64 {
	group := gp.seeded.group
	if stream == seededMapStream && (group.IsCoordinator || !seededRun.begun) {
		return 1
	}
	if !gp.seeded.isCoordinator && uint(stream) < seededWakeStream {
		return seededNext(&gp.seeded.streams[stream])
	}
	o := &group.byOrigin[int(gp.seeded.origin)%len(group.byOrigin)]
	if period := gp.bubble.now / group.Period; o.period != period {
		o.period = period
		seed := seededMix(seededMix(group.Seed)+uint64(period)) + uint64(gp.seeded.origin)
		for i := range o.streams {
			o.streams[i] = seededNext(&seed)
		}
	}
	return seededNext(&o.streams[stream])
}

// seededReseed resets the streams and the poll counters of a goroutine that is new, or was woken.
func seededReseed(gp *g) {
	gp.seeded.noYield = false
	gp.seeded.polls.wake()
	var seed uint64
	if !gp.seeded.isCoordinator {
		seed = gp.draw(seededWakeStream)
	}
	for i := range gp.seeded.streams {
		gp.seeded.streams[i] = seededNext(&seed)
	}
}

// seededBeforeTimer is called before a timer fires on the system stack g0. It puts g0 into the
// timer's group, since the timer may start or wake a goroutine.
func seededBeforeTimer(g0 *g, t *timer) {
	root := &g0.bubble.root.seeded
	g0.seeded.simulated, g0.seeded.group = root.simulated, t.group
	if t.group == nil { // it ends a Sleep
		g0.seeded.group = root.group
	}
}

// seededSelectRand replaces cheaprand for the order of cases, because the runtime's other uses of
// cheaprand depend on real time. The coordinator gets the same sequence after each wake-up. A
// constant could starve a case.
func seededSelectRand() uint32 {
	if gp := getg(); gp.inRun() {
		return uint32(seededNext(&gp.seeded.streams[seededChoiceStream]))
	}
	return cheaprand()
}

// seededTimerRank returns the rank of a new timer among those that fire at the same time. The
// coordinator's timers come first, in FIFO order. Go draws the rank when a timer enters the heap.
// That will not do here, because whether a stopped timer has left the heap depends on all other
// timers.
func seededTimerRank() uint32 {
	switch gp := getg(); {
	case !gp.inRun():
		return cheaprand()
	case gp.seeded.isCoordinator:
		seededRun.coordinatorTimers++
		return seededRun.coordinatorTimers
	default:
		return uint32(gp.draw(seededChoiceStream)) | 1<<31
	}
}

// rank orders timers that fire at the same time. For peers, it mixes the time in, so that two
// tickers do not always fire in the same order.
func (tw timerWhen) rank() uint64 {
	rank := uint64(tw.timer.rand)
	if rank < 1<<31 {
		return rank
	}
	return seededMix(rank^uint64(tw.when)) | 1<<63
}

// seededMapRand returns a hash seed or the start of an iteration for a map. It is constant outside
// of the run, because the run can iterate over maps that were made before it.
//
//go:linkname seededMapRand
//go:nosplit
func seededMapRand() uint64 {
	if gp := getg(); gp.inRun() {
		return gp.draw(seededMapStream)
	}
	return 1
}

// seededRand replaces runtime.rand in math/rand and hash/maphash.
//
//go:linkname seededRand
func seededRand() uint64 {
	if gp := getg(); gp.inRun() {
		return gp.draw(seededProgramStream)
	}
	return rand()
}

// seededTempRand replaces runtime.rand for the names of temporary files.
//
//go:linkname seededTempRand
func seededTempRand() uint64 {
	if gp := getg(); gp.inRun() && seededRun.begun {
		return gp.draw(seededTempStream)
	}
	return uint64(cheaprand())
}

// SeededRead fills b for crypto/rand, unless the system must do that.
func SeededRead(b []byte) bool {
	gp := getg()
	if !gp.inRun() {
		return false
	}
	for i := range b {
		b[i] = byte(gp.draw(seededProgramStream))
	}
	return true
}
