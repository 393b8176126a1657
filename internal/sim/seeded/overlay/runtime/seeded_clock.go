//go:build peerlab_seeded

// This file is added to Go's package runtime. It has the virtual time.
//
// The bubble's time moves only when all goroutines wait. Peers see it with a lead of one nanosecond for
// each read, so no two timestamps are equal. A goroutine that polls for long is made to sleep.

package runtime

import _ "unsafe" // for go:linkname

var seededClock struct {
	lead   int64
	toWall int64 // what the wall clock is ahead of the bubble's time
}

// These are the nanoseconds that a poll counts for. An atomic load counts for one.
const seededReadCost, seededChannelCost, seededYieldCost, seededCheckCost = 50, 50, 200, 10

// A loop that works looks the same as one that waits. So the first pauses are as long as the polls
// before them. After 5 s they grow, so that a long wait needs few rounds. Package guest does the same.
const seededShortPause, seededShortPauses, seededPauseGrowth = 50_000, 100_000, 250

// seededPolls counts what a goroutine has done since it last waited by itself.
type seededPolls struct {
	cost, loads int32

	// These also outlast a wait that takes no time. Otherwise two goroutines that keep waking each other
	// would stop the time.
	chans  int32 // channel operations and selects
	pauses int64
	since  int64 // the bubble's time at the latest wake-up
}

// wake is called when the goroutine is new, or was woken.
func (p *seededPolls) wake() {
	if p.cost, p.loads = 0, 0; p.since != seededBubble.now {
		*p = seededPolls{since: seededBubble.now}
	}
}

// seededClockLoop gets the turn when all other goroutines wait. It moves the time, and runs timers.
func seededClockLoop() {
	gp, b := getg(), &seededBubble
	for {
		if next := b.timers.wakeTime(); next == 0 || next > b.now {
			step := seededPace(max(0, next-b.now))
			b.now, seededClock.lead = b.now+step, max(0, seededClock.lead-step)
		}
		systemstack(func() { // as in synctestRun
			gp.m.curg = nil
			b.timers.check(b.now, b)
			gp.m.curg = gp
		})
		mcall(seededYield)
	}
}

func seededTimerDue() bool {
	next := seededBubble.timers.wakeTime()
	return next != 0 && next <= seededBubble.now
}

// takesTime reports whether the polls of gp take virtual time.
func (gp *g) takesTime() bool {
	return gp.inRun() && !gp.seeded.coordinates && !gp.seeded.group.Exact && gp == gp.m.curg && gp.m.locks == 0
}

// seededNow is time.Now. As in a real process, a skew does not move the monotonic clock.
func seededNow() (sec int64, nsec int32, mono int64) {
	gp := getg()
	if gp.takesTime() {
		seededPoll(seededReadCost)
		seededClock.lead++
	}
	mono = seededBubble.now
	if gp.inRun() && !gp.seeded.group.Exact {
		mono += seededClock.lead
	}
	wall := mono + seededClock.toWall + gp.seeded.group.skew
	return wall / 1e9, int32(wall % 1e9), mono
}

// seededDeadline delays a timer by the lead, so that it never seems to fire early. It rounds up, so that
// timers of one moment and duration still fire together, and the seed decides their order.
func seededDeadline(when int64) int64 {
	const grid = 1000
	now := seededBubble.now
	if !getg().takesTime() || when <= now {
		return when
	}
	when = getg().seeded.group.hurried(when)
	return max(when, now+((when-now+seededClock.lead)/grid+1)*grid) // the sum may overflow
}

// seededPoll is called where a goroutine may be in a loop that waits for a timer or for another goroutine.
func seededPoll(cost int32) {
	if gp := getg(); gp.takesTime() {
		p := &gp.seeded.polls
		if p.cost, p.loads = p.cost+cost, 0; p.cost >= seededShortPause {
			seededPause(gp)
		}
	}
}

// SeededPoll is called when a context is checked.
//
//go:noinline
func SeededPoll() { seededPoll(seededCheckCost) }

// seededLoad is called before an atomic load. Loads count only while nothing else does, because their
// number depends on who has filled which cache.
//
//go:linkname seededLoad
func seededLoad() {
	p := &getg().seeded.polls
	if p.loads++; p.loads >= seededShortPause {
		p.loads = 0
		seededPoll(seededShortPause)
	}
}

// seededChannel is called before each channel operation and select. Even if they succeed, the goroutine may
// be in a loop that waits, for example on a closed channel.
func seededChannel() {
	const most = seededShortPause / seededChannelCost
	if gp := getg(); gp.inRun() {
		if gp.seeded.polls.chans++; gp.seeded.polls.chans >= most {
			seededPoll(seededShortPause)
		}
	}
}

func seededPause(gp *g) {
	r := &gp.seeded
	pauses := r.polls.pauses + 1
	r.interrupted = true
	timeSleep(max(seededShortPause, (pauses-seededShortPauses)*seededPauseGrowth))
	r.interrupted, r.polls = false, seededPolls{pauses: pauses, since: seededBubble.now}
}
