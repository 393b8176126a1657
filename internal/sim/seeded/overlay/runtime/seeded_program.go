//go:build peerlab_seeded

// This file is added to Go's package runtime. It puts the whole program, with its init functions, into
// one synctest bubble that never ends. Only the bubble's clock and timers are in use: channels and
// WaitGroups do not belong to it, and every wait lets its time move.

package runtime

import (
	"internal/strconv"
	"unsafe"
)

// seededEpoch is when the time of the bubble begins, in nanoseconds since 1970.
const seededEpoch = 946684800e9

var (
	seededBubble synctestBubble
	// seededShared is the group of init and main, and of the goroutines that all peers share.
	seededShared SeededGroup
)

// seededStart gives the main goroutine the first turn. It is called before packages are initialized.
func seededStart() {
	gp, b, loop := getg(), &seededBubble, seededClockLoop
	b.id, b.now, seededShared.Period = bubbleGen.Add(1), seededEpoch, 100e6
	if date, err := strconv.ParseInt(gogetenv("PEERLAB_WORKER_DATE"), 10, 64); err == nil {
		seededClock.toWall = date - seededEpoch
	}
	seededBuiltin.begin, seededBuiltin.end = seededBeginPrint, seededEndPrint
	go seededWatchCalls()
	systemstack(func() { b.root = newproc1(*(**funcval)(unsafe.Pointer(&loop)), gp, gp.startpc, false, waitReasonZero) })
	b.root.bubble, b.root.seeded = b, seededG{member: true, coordinates: true, group: &seededShared}
	gp.bubble, gp.seeded = b, seededG{member: true, group: &seededShared}
	seededRenew(gp)
}

// SeededSuspend makes the caller an ordinary goroutine in real time, until it calls Resume. So are the
// goroutines that it starts. It keeps the turn, so the rest of the program stands still.
//
//go:noinline
func SeededSuspend() (s SeededSuspension) {
	if gp := getg(); gp.seeded.member {
		s = SeededSuspension{gp.seeded, gp.timer}
		gp.bubble, gp.seeded, gp.timer = nil, seededG{}, nil
	}
	return s
}

// SeededSuspension is what SeededSuspend has changed.
type SeededSuspension struct {
	state seededG
	timer *timer
}

// Resume ends the suspension.
//
//go:noinline
func (s SeededSuspension) Resume() {
	if gp := getg(); s.state.member {
		gp.bubble, gp.seeded, gp.timer = &seededBubble, s.state, s.timer
	}
}

// SeededRun continues a suspended program while it calls f in a group. It returns the number of turns, a
// checksum of their order, and whether real time or real I/O has affected them.
func SeededRun(group *SeededGroup, f func()) (turns, sum uint64, disturbed bool) {
	const grid = 1e6 // the start of the run must not depend on how often main has read the clock
	gp, r, b := getg(), &seededRun, &seededBubble
	gp.bubble, gp.seeded, gp.timer = b, seededG{member: true, coordinates: true, group: group}, nil
	defer func() { gp.bubble, gp.seeded, gp.timer = nil, seededG{}, nil }()
	r.disturbed = r.disturbed && b.now >= seededEpoch+grid
	timeSleep(grid - b.now%grid)

	r.begun, r.start, r.turns, r.sum = true, b.now, 0, 0
	seededShared.Seed, gp.seeded.coordinates = ^group.Seed, group.Coordinates
	clear(seededShared.origins[:])
	seededRenew(gp)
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
