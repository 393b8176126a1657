package chaos

import (
	"math"
	"time"
)

// Faults cause events, and events trigger further faults. That finds deep bugs, but it can keep a
// system from ever making progress. So chaos pauses when it sees no progress. We call such a pause
// a rest. Resting after every burst would be simpler, but no fault would hit a recovery, where many
// bugs hide.
//
// Once a rest is due, new faults may still begin, but they end no later than the active ones. Then
// the rest begins.

const (
	restLength = 3 * time.Second
	// The next rest is due between half of afterWork and afterWork after the latest progress. If a
	// whole rest passes without progress, chaos probably cannot see the work of this system, so the
	// longer afterRest applies instead.
	afterWork = 6 * time.Second
	afterRest = 15 * time.Second

	never = time.Duration(math.MaxInt64 / 2)
)

// Worked notes that the system has done some work. That ends a rest, and postpones the next.
func (g *Generator) Worked(now time.Duration) { g.postponeRest(now, afterWork) }

// postponeRest makes the next rest due after a random time between most/2 and most, or never if
// this run has no rests.
func (g *Generator) postponeRest(now, most time.Duration) {
	g.restDue = never
	if g.style.fewAndLong() { // such a seed already pauses for longer than a rest
		return
	}
	if g.Every == 0 && !g.Aimed && g.Length > 0 { // otherwise, the suite has said when it wants faults
		g.restDue = now + most/2 + g.upTo(most/2)
	}
}

// planRest plans the next rest, if the latest is over.
func (g *Generator) planRest(now time.Duration) {
	if _, to := g.rest(); now >= to {
		g.postponeRest(now, afterRest)
	}
}

// rest returns the times of the current or next rest.
func (g *Generator) rest() (from, to time.Duration) {
	from = max(g.restDue, g.faultsEndAt)
	return from, from + restLength
}

func (g *Generator) resting(now time.Duration) bool {
	from, to := g.rest()
	return from <= now && now < to
}
