//go:build peerlab_seeded

// This file is added to Go's package runtime. It implements virtual time.
//
// The time of the synctest bubble moves only when all goroutines are blocked. That alone would
// cause two problems:
//
//   - Timestamps would be equal, which breaks programs that use them as IDs. So peers see the time
//     plus a "lead", which grows by one nanosecond with each read of the clock.
//   - A busy-wait loop, such as "for time.Now().Before(deadline) {}", would stop the time forever.
//     So each operation that such a loop may repeat counts as a "poll", and has a cost. When the
//     costs add up to seededShortPause, the goroutine sleeps.
//
// In a deterministic run, only one goroutine runs at a time. That goroutine has "the turn".

package runtime

import _ "unsafe" // for go:linkname

var seededClock struct {
	lead   int64 // how far the clock of peers is ahead of the bubble's time
	toWall int64 // how far the wall clock is ahead of the bubble's time
}

// These are the costs of polls, in nanoseconds: a read of the clock, a channel operation, Gosched,
// and a lock or a check of a context. An atomic load costs one.
const seededReadCost, seededChannelCost, seededYieldCost, seededCheckCost = 50, 50, 200, 10

// A loop that computes looks the same as one that waits. So the first seededShortPauses pauses are
// only as long as the polls before them. After these 5 s, pauses grow by seededPauseGrowth each, so
// that a long wait needs few rounds. Package guest does the same.
const seededShortPause, seededShortPauses, seededPauseGrowth = 50_000, 100_000, 250

// seededPolls counts the polls of a goroutine since it last blocked.
type seededPolls struct {
	cost, loads int32 // the sum of the costs; the atomic loads since the latest other poll

	// These are reset only if time has passed while it was blocked. Otherwise two goroutines that
	// keep waking each other would stop the time.
	chans  int32 // channel operations and selects
	pauses int64 // how often it was made to sleep
	since  int64 // the bubble's time at the latest wake-up
}

// wake resets the counters of a goroutine that is new, or was woken.
func (p *seededPolls) wake() {
	if p.cost, p.loads = 0, 0; p.since != seededBubble.now {
		*p = seededPolls{since: seededBubble.now}
	}
}

// seededClockLoop gets the turn when no other goroutine may run. It advances the time to the next
// timer, and fires the timers that are due.
func seededClockLoop() {
	gp, b := getg(), &seededBubble
	for {
		if next := b.timers.wakeTime(); next == 0 || next > b.now {
			step := seededAllowedStep(max(0, next-b.now))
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

// takesTime reports whether the polls of gp take virtual time. Those of the coordinator and the
// network do not, and a goroutine cannot sleep on the system stack or with a lock of the runtime.
func (gp *g) takesTime() bool {
	return gp.inRun() && !gp.seeded.isCoordinator && !gp.seeded.group.ExactClock && gp == gp.m.curg && gp.m.locks == 0
}

// seededNow is time.Now. As in a real process, a skew does not move the monotonic clock.
func seededNow() (sec int64, nsec int32, mono int64) {
	gp := getg()
	if gp.takesTime() {
		seededPoll(seededReadCost)
		seededClock.lead++
	}
	mono = seededBubble.now
	if gp.inRun() && !gp.seeded.group.ExactClock {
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

// seededPoll adds to the cost of the caller's polls, and pauses it when that reaches the limit. It
// is called wherever a goroutine may be in a busy-wait loop.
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

// seededLoad is called before an atomic load. Only a long series of loads without another poll
// counts, because the number of loads depends on which goroutine has filled which cache.
//
//go:linkname seededLoad
func seededLoad() {
	p := &getg().seeded.polls
	if p.loads++; p.loads >= seededShortPause {
		p.loads = 0
		seededPoll(seededShortPause)
	}
}

// seededCountChanOp is called before each channel operation and select. Even if they succeed, the goroutine may
// be in a loop that waits, for example on a closed channel.
func seededCountChanOp() {
	const maxOps = seededShortPause / seededChannelCost
	if gp := getg(); gp.inRun() {
		if gp.seeded.polls.chans++; gp.seeded.polls.chans >= maxOps {
			seededPoll(seededShortPause)
		}
	}
}

// seededPause makes a goroutine sleep that has polled for long.
func seededPause(gp *g) {
	r := &gp.seeded
	pauses := r.polls.pauses + 1
	r.interrupted = true
	timeSleep(max(seededShortPause, (pauses-seededShortPauses)*seededPauseGrowth))
	r.interrupted, r.polls = false, seededPolls{pauses: pauses, since: seededBubble.now}
}
