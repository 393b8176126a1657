package chaos

import (
	"slices"
	"time"
)

// A stall pauses one goroutine, and so holds the program in a state that normally lasts
// nanoseconds. The other goroutines may save that state, or act on it. That usually does harm only
// if the peer crashes before it has caught up. So a separate kill follows most stalls.

// stall picks the length of the stall f, and usually plans a kill near its end.
func (g *Generator) stall(f Fault, peers []string) Fault {
	// A stall is long enough for the program's periodic timers to fire, but shorter than its
	// timeouts.
	const least, most = 200 * time.Millisecond, time.Second
	f.For = g.clipLength(f.At, min(g.logUniform(least, most), g.longest()))
	if g.Aimed || !slices.Contains(g.Kinds, Kill) || g.chance(stallWithoutKillChance) {
		return f
	}
	at := f.At + f.For - g.upTo(f.For/4)
	if g.chance(killAfterStallChance) { // the goroutine has gone on, and may have answered
		at = f.At + f.For + g.logUniform(time.Millisecond, 50*time.Millisecond)
	}
	g.planned = []plannedKill{{at, g.pickVictims(peers)}}
	return f
}
