//go:build peerlab_seeded

// This file is added to Go's package runtime. It lets a group of goroutines act as a process, which can
// be frozen and can end. See seeded_shared.go for what groups have in common.

package runtime

// SeededGroup stands for a process. Goroutines and timers inherit their group.
type SeededGroup struct {
	Name string
	Seed uint64
	// Period is after how many nanoseconds the random streams begin anew, from Seed and the time.
	Period int64
	// Coordinates is set if the group is not under test. Its goroutines run before all others, first
	// in, first out. Their selects, timers and maps do not depend on the seed or on each other, so
	// one more goroutine does not reorder the rest.
	Coordinates bool
	// Exact is set if the group sees the bubble's time without a lead, and never pauses.
	Exact bool

	system        SeededSystem // may be nil
	skew          int64
	speed         int64 // see Hurry; may be 0
	children      int
	limitsSyncs   bool // see SkipDiskAfter
	syncsLeft     int
	frozen, ended bool
	stopped       gQueue // the goroutines that could run if it were not frozen

	origins [64]struct { // see seededG.origin
		period  int64
		streams [seededStreams]uint64
	}
}

// SeededSystem is seeded.System.
type SeededSystem interface {
	Print(text string)
	Exit(code int)
	Own(release func() error)
	Dead() bool
	Discards(path string) bool
}

// SeededSystemOfCaller may return nil.
//
//go:noinline
func SeededSystemOfCaller() SeededSystem {
	if gp := getg(); gp.inRun() {
		return gp.seeded.group.system
	}
	return nil
}

// Next returns a new group that continues the random streams of this one.
//
//go:noinline
func (group *SeededGroup) Next(system SeededSystem) *SeededGroup {
	return &SeededGroup{Name: group.Name, Seed: group.Seed, Period: group.Period, origins: group.origins, system: system}
}

// SetSkew sets how many nanoseconds the group's wall clock is ahead.
//
//go:noinline
func (group *SeededGroup) SetSkew(skew int64) { group.skew = skew }

// SetFrozen stops the group's goroutines, or continues them.
//
//go:noinline
func (group *SeededGroup) SetFrozen(frozen bool) {
	group.frozen = frozen
	for !frozen && !group.stopped.empty() {
		systemstack(func() { seededPass(group.stopped.pop(), false) })
	}
}

// Hurry shortens the group's sleeps and timeouts by a factor, until End is called.
//
//go:noinline
func (group *SeededGroup) Hurry(factor int64) {
	group.speed = factor
	for _, entry := range seededBubble.timers.heap { // reset only marks them
		t, owner := entry.timer, entry.timer.group
		if sleeper, ok := t.arg.(*g); ok {
			owner = sleeper.seeded.group
		}
		if owner == group && t.when > seededBubble.now {
			t.reset(group.hurried(t.when), t.period)
		}
	}
}

// hurried returns the time for a timer of the group, which may be nil.
func (group *SeededGroup) hurried(when int64) int64 {
	if group == nil || group.speed == 0 || when <= seededBubble.now {
		return when
	}
	return seededBubble.now + (when-seededBubble.now)/group.speed + 1
}

// End stops the group's goroutines forever.
//
//go:noinline
func (group *SeededGroup) End() { group.ended, group.speed = true, 0 }

// mayRun reports whether a goroutine may have the turn. Other groups may need its locks, so it first
// releases those. In a frozen group, it does so only if that needs no timer and no message.
func (gp *g) mayRun() bool {
	switch r := &gp.seeded; {
	case r.coordinates:
		return true
	case r.group.ended:
		return r.isNeeded() || r.selects
	case r.group.frozen:
		return r.locks > 0 && (r.interrupted || r.contends)
	}
	return true
}

// seededCheck stops the caller if it holds no lock, and its group is frozen or has ended.
func seededCheck(gp *g) {
	if gp.seeded.locks == 0 && !gp.mayRun() && gp == gp.m.curg && gp.m.locks == 0 {
		mcall(seededYield)
	}
}

// seededPanic is called before a panic ends the program. A dead process cannot panic.
func seededPanic() {
	if system := SeededSystemOfCaller(); system != nil && system.Dead() {
		block()
	}
}

// seededShownID returns the bubble that a stack trace names. Goroutines of an ended group are in none.
func seededShownID(gp *g) uint64 {
	if gp.seeded.member && gp.seeded.group.ended && gp != seededRun.holder.ptr() {
		return 0
	}
	return gp.bubble.id
}
