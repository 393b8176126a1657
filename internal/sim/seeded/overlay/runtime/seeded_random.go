//go:build peerlab_seeded

// This file is added to Go's package runtime. It has the random numbers of a run.

package runtime

import _ "unsafe" // for go:linkname

// Each purpose has its own stream of numbers, so one more map changes no timeout.
const (
	// These belong to a goroutine, and begin anew when it is woken. So it matters little who fills a shared cache.
	seededChoices = iota // select, and timers of equal time
	seededOrder          // priorities, and whether to yield
	seededMaps           // hash seeds and iteration

	// These belong to its group.
	seededWakes      // seeds of the streams above
	seededIdentities // of pointers
	seededProgram    // math/rand, crypto/rand and hash/maphash
	seededTemp       // names of temporary files; other runs may have taken some
	seededStreams
)

// SeededState is the part of a goroutine that is reset whenever it is woken.
type SeededState struct {
	streams [seededWakes]uint64
	hidden  bool // see SeededOnce
}

// SeededIn calls f with the random numbers of a group. The goroutines and timers that f starts belong to
// that group. The caller's own numbers stay as they are.
func SeededIn(group *SeededGroup, f func()) {
	gp := getg()
	if group == nil || !gp.seeded.member {
		f()
		return
	}
	r, saved := &gp.seeded, gp.seeded
	defer func() {
		*r = saved
		seededShow(gp)
	}()
	r.group, r.origin, r.shares, r.coordinates = group, 0, false, r.coordinates || group.Coordinates
	seededShow(gp)
	f()
}

// seededOrigin hashes the name of the file that has a go statement. Unlike the address or the function,
// that does not depend on inlining, so a build for a debugger has the same run.
func seededOrigin(pc uintptr) uint8 {
	file, _ := funcline1(findfunc(pc), pc-1, false)
	var hash uint64
	for i := len(file) - 1; i >= 0 && file[i] != '/'; i-- {
		hash = hash*31 + uint64(file[i])
	}
	return uint8(seededMix(hash) % uint64(len(SeededGroup{}.origins)))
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

//go:nosplit
func (gp *g) draw(stream int) uint64 {
	group := gp.seeded.group
	if stream == seededMaps && (group.Coordinates || !seededRun.begun) {
		return 1
	}
	if !gp.seeded.coordinates && uint(stream) < seededWakes {
		return seededNext(&gp.seeded.streams[stream])
	}
	o := &group.origins[int(gp.seeded.origin)%len(group.origins)]
	if period := gp.bubble.now / group.Period; o.period != period {
		o.period = period
		seed := seededMix(seededMix(group.Seed)+uint64(period)) + uint64(gp.seeded.origin)
		for i := range o.streams {
			o.streams[i] = seededNext(&seed)
		}
	}
	return seededNext(&o.streams[stream])
}

// seededRenew begins the streams of a goroutine that is new, or was woken.
func seededRenew(gp *g) {
	gp.seeded.hidden = false
	gp.seeded.polls.wake()
	var seed uint64
	if !gp.seeded.coordinates {
		seed = gp.draw(seededWakes)
	}
	for i := range gp.seeded.streams {
		gp.seeded.streams[i] = seededNext(&seed)
	}
}

// seededFire lets the system stack act for a timer, which may start or wake a goroutine.
func seededFire(g0 *g, t *timer) {
	root := &g0.bubble.root.seeded
	g0.seeded.member, g0.seeded.group = root.member, t.group
	if t.group == nil { // it ends a Sleep
		g0.seeded.group = root.group
	}
}

// seededSelect replaces cheaprand for the order of cases, because the runtime's other uses of
// cheaprand depend on real time. The coordinator gets the same sequence after each wake-up. A
// constant could starve a case.
func seededSelect() uint32 {
	if gp := getg(); gp.inRun() {
		return uint32(seededNext(&gp.seeded.streams[seededChoices]))
	}
	return cheaprand()
}

// seededTie returns the rank of a timer among those of equal time. It is drawn when the timer is made.
// Go draws it when the timer enters the heap. But whether a stopped timer has left the heap depends on all others.
func seededTie() uint32 {
	switch gp := getg(); {
	case !gp.inRun():
		return cheaprand()
	case gp.seeded.coordinates:
		seededRun.timers++
		return seededRun.timers
	default:
		return uint32(gp.draw(seededChoices)) | 1<<31
	}
}

// rank gives the tickers of peers another order each time.
func (tw timerWhen) rank() uint64 {
	rank := uint64(tw.timer.rand)
	if rank < 1<<31 {
		return rank
	}
	return seededMix(rank^uint64(tw.when)) | 1<<63
}

// seededMapRand is constant outside of the run, because the run can iterate over maps that were made before it.
//
//go:linkname seededMapRand
//go:nosplit
func seededMapRand() uint64 {
	if gp := getg(); gp.inRun() {
		return gp.draw(seededMaps)
	}
	return 1
}

//go:linkname seededRand
func seededRand() uint64 {
	if gp := getg(); gp.inRun() {
		return gp.draw(seededProgram)
	}
	return rand()
}

//go:linkname seededTempRand
func seededTempRand() uint64 {
	if gp := getg(); gp.inRun() && seededRun.begun {
		return gp.draw(seededTemp)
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
		b[i] = byte(gp.draw(seededProgram))
	}
	return true
}
