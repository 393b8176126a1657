//go:build peerlab_seeded

// This file is added to Go's package runtime. It puts the whole program, with its init functions, into
// one synctest bubble that never ends. Only the bubble's clock and timers are in use: channels and
// WaitGroups do not belong to it, and every wait lets its time move.
//
// In a deterministic run, only one goroutine runs at a time. That goroutine has "the turn".

package runtime

import (
	"internal/strconv"
	"unsafe"
)

// seededEpoch is when the time of the bubble begins, in nanoseconds since 1970.
const seededEpoch = 946684800e9

var (
	seededBubble synctestBubble
	// seededSharedGroup is the group of init and main, and of the goroutines that all peers share.
	seededSharedGroup SeededGroup
)

// seededStart sets up the bubble and the clock loop, and gives the main goroutine the first turn.
// It is called before packages are initialized.
func seededStart() {
	gp, b, loop := getg(), &seededBubble, seededClockLoop
	b.id, b.now, seededSharedGroup.Period = bubbleGen.Add(1), seededEpoch, 100e6
	if date, err := strconv.ParseInt(gogetenv("PEERLAB_WORKER_DATE"), 10, 64); err == nil {
		seededClock.toWall = date - seededEpoch
	}
	seededBuiltinPrint.begin, seededBuiltinPrint.end = seededBeginPrint, seededEndPrint
	go seededWatchSyscalls()
	systemstack(func() { b.root = newproc1(*(**funcval)(unsafe.Pointer(&loop)), gp, gp.startpc, false, waitReasonZero) })
	b.root.bubble, b.root.seeded = b, seededG{simulated: true, isCoordinator: true, group: &seededSharedGroup}
	gp.bubble, gp.seeded = b, seededG{simulated: true, group: &seededSharedGroup}
	seededReseed(gp)
}

// SeededSuspend makes the caller an ordinary goroutine in real time, until it calls Resume. The
// goroutines that it starts meanwhile are ordinary, too. It keeps the turn, so the rest of the
// program stands still.
//
//go:noinline
func SeededSuspend() (s SeededSuspension) {
	if gp := getg(); gp.seeded.simulated {
		s = SeededSuspension{gp.seeded, gp.timer}
		gp.bubble, gp.seeded, gp.timer = nil, seededG{}, nil
	}
	return s
}

// SeededSuspension is the state that SeededSuspend has saved, and Resume restores.
type SeededSuspension struct {
	state seededG
	timer *timer
}

// Resume ends the suspension.
//
//go:noinline
func (s SeededSuspension) Resume() {
	if gp := getg(); s.state.simulated {
		gp.bubble, gp.seeded, gp.timer = &seededBubble, s.state, s.timer
	}
}

// SeededRun continues a suspended program while it calls f in a group. It returns the number of turns, a
// checksum of their order, and whether real time or real I/O has affected them.
func SeededRun(group *SeededGroup, f func()) (turns, sum uint64, disturbed bool) {
	const grid = 1e6 // the start of the run must not depend on how often main has read the clock
	gp, r, b := getg(), &seededRun, &seededBubble
	gp.bubble, gp.seeded, gp.timer = b, seededG{simulated: true, isCoordinator: true, group: group}, nil
	defer func() { gp.bubble, gp.seeded, gp.timer = nil, seededG{}, nil }()
	r.disturbed = r.disturbed && b.now >= seededEpoch+grid
	timeSleep(grid - b.now%grid)

	r.begun, r.start, r.turns, r.sum = true, b.now, 0, 0
	seededSharedGroup.Seed, gp.seeded.isCoordinator = ^group.Seed, group.IsCoordinator
	clear(seededSharedGroup.byOrigin[:])
	seededReseed(gp)
	f()
	return r.turns, r.sum, r.disturbed
}

// timerBubble returns the bubble of a timer's channel.
func (c *hchan) timerBubble() *synctestBubble {
	if c.bubble == nil && c.timer.isFake {
		return &seededBubble
	}
	return c.bubble
}
