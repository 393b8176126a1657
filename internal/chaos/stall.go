package chaos

import "time"

// A stall pauses one goroutine, and so holds the program in a state that normally lasts
// nanoseconds. The other goroutines may save that state, or act on it. That usually does harm only
// if the peer crashes before it has caught up. So a separate kill follows most stalls.

// Sending is the keyword for Fault.Sending.
const Sending = "sending"

// stall picks the length of the stall f, and usually plans a kill near its end.
func (g *Generator) stall(f Fault, peers []string) Fault {
	f.Sending = g.Sends
	if g.pickLongStall(peers[0]) {
		return f
	}
	// A short stall is long enough for the program's periodic timers to fire, but shorter than its
	// timeouts.
	const least, most = 200 * time.Millisecond, time.Second
	f.For = g.clipLength(f.At, min(g.logUniform(least, most), g.longest()))
	if !g.mayPlanKill(peers[0]) || g.chance(stallWithoutKillChance) {
		return f
	}
	at := f.At + f.For - g.upTo(f.For/4)
	if g.chance(killAfterStallChance) { // the goroutine has gone on, and may have answered
		at = f.At + f.For + g.logUniform(time.Millisecond, 50*time.Millisecond)
	}
	g.planned = []plannedKill{{at, g.pickVictims(peers)}}
	return f
}

// pickLongStall reports whether a stall lasts as long as other faults, so that it can outlast a lease.
func (g *Generator) pickLongStall(peer string) bool {
	if !g.Cloud {
		return false
	}
	return !g.mayPlanKill(peer) || !g.mayVaryRhythm() && g.chance(longStallChance)
}
