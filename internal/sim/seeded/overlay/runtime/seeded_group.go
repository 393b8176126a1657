//go:build peerlab_seeded

// This file is added to Go's package runtime. It lets a group of goroutines act as a process, which can
// be frozen and can end. See seeded_shared.go for what groups have in common.
//
// In a deterministic run, only one goroutine runs at a time. That goroutine has "the turn".

package runtime

// SeededGroup stands for a process. Goroutines and timers inherit their group.
type SeededGroup struct {
	Name string
	Seed uint64
	// Period is the interval, in nanoseconds, at which the random streams are reseeded from Seed
	// and the time.
	Period int64
	// IsCoordinator is set if the group is not under test. Its goroutines run before all others, in
	// FIFO order. Their selects, timers and maps do not depend on the seed or on each other, so one
	// more goroutine does not reorder the rest.
	IsCoordinator bool
	// ExactClock is set if the group sees the bubble's time without a lead, and never pauses for
	// polling. See seeded_clock.go.
	ExactClock bool

	system        SeededSystem // may be nil
	skew          int64        // see SetSkew
	hurryFactor   int64        // see Hurry; 0 means normal speed
	children      int          // how many real subprocesses it has
	limitsSyncs   bool         // see SkipDiskAfter
	syncsLeft     int
	frozen, ended bool
	heldBack      gQueue // the goroutines that could run if it were not frozen or ended

	// byOrigin has the random streams, indexed by seededG.origin.
	byOrigin [64]struct {
		period  int64 // the number of the Period for which they were seeded
		streams [seededStreamCount]uint64
	}
}

// SeededSystem is seeded.System.
type SeededSystem interface {
	Print(text string)
	Exit(code int)
	AtExit(release func() error)
	Dead() bool
	Discards(path string) bool
}

// SeededSystemOfCaller returns the system of the caller's group. It returns nil if the group has
// none, or if the caller is outside of the run.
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
	return &SeededGroup{Name: group.Name, Seed: group.Seed, Period: group.Period, byOrigin: group.byOrigin, system: system}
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
	for !frozen && !group.heldBack.empty() {
		systemstack(func() { seededQueueAndPass(group.heldBack.pop(), false) })
	}
}

// Hurry shortens the group's sleeps and timeouts by a factor, until End is called.
//
//go:noinline
func (group *SeededGroup) Hurry(factor int64) {
	group.hurryFactor = factor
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

// hurried returns when a timer fires that was set for when, taking Hurry into account. group may be
// nil.
func (group *SeededGroup) hurried(when int64) int64 {
	if group == nil || group.hurryFactor == 0 || when <= seededBubble.now {
		return when
	}
	return seededBubble.now + (when-seededBubble.now)/group.hurryFactor + 1
}

// End stops the group's goroutines forever.
//
//go:noinline
func (group *SeededGroup) End() { group.ended, group.hurryFactor = true, 0 }

// mayRun reports whether a goroutine may get the turn. Groups share package variables, so a
// goroutine that stops with a mutex could block other peers.
//
// In an ended group, it therefore runs while others may need it. It also finishes a select, which
// may have taken the slot of a semaphore. In a frozen group, it runs to release its locks only if
// that needs no timer and no message.
func (gp *g) mayRun() bool {
	switch r := &gp.seeded; {
	case r.isCoordinator:
		return true
	case r.group.ended:
		return r.isNeeded() || r.inSelect
	case r.group.frozen:
		return r.lockCount > 0 && (r.interrupted || r.waitsForMutex)
	}
	return true
}

// seededYieldIfStopped gives up the turn if the caller's group is frozen or has ended, and the
// caller holds no lock.
func seededYieldIfStopped(gp *g) {
	if gp.seeded.lockCount == 0 && !gp.mayRun() && gp == gp.m.curg && gp.m.locks == 0 {
		mcall(seededYield)
	}
}

// seededPanic is called before a panic ends the program. If the peer is already dead, only this
// goroutine stops, since a killed process could not have panicked.
func seededPanic() {
	if system := SeededSystemOfCaller(); system != nil && system.Dead() {
		block()
	}
}

// seededShownBubbleID returns the ID of the bubble that a stack trace shows for gp. It is 0 for the
// goroutines of an ended group, except the one with the turn.
func seededShownBubbleID(gp *g) uint64 {
	if gp.seeded.simulated && gp.seeded.group.ended && gp != seededRun.holder.ptr() {
		return 0
	}
	return gp.bubble.id
}
