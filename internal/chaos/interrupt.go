package chaos

import (
	"slices"
	"time"
)

// Phase is a time in which a peer takes no commands, although it runs.
type Phase string

// The phases, as suites write them.
const (
	Starting Phase = "start"
	Stopping Phase = "stop"
)

// Into is the keyword between the delay and the phase of an Interruption.
const Into = "into"

// Interruption makes a kill hit a peer some time into its start or its stop. The fault triggers
// that start or stop itself, so it does not depend on another fault. The zero value is a plain
// kill.
type Interruption struct {
	Into  Phase
	After time.Duration
}

func (i Interruption) words() string { return i.After.String() + " " + Into + " " + string(i.Into) }

// minInterruptDelay is the least time of an interruption. A simulated sync takes at least this long.
const minInterruptDelay = 100 * time.Microsecond

// interruptiblePhases returns those that chaos may interrupt at a peer.
func (g *Generator) interruptiblePhases(peer string) (found []Phase) {
	if g.Took == nil {
		return nil
	}
	if g.Writes || g.Took(peer, Starting) > minInterruptDelay {
		found = append(found, Starting)
	}
	stops := slices.Contains(g.Kinds, Stop) || slices.Contains(g.Kinds, Interrupt)
	if stops && (g.Writes || g.Took(peer, Stopping) > minInterruptDelay) {
		found = append(found, Stopping)
	}
	return found
}

// interrupt completes a kill during a phase. The first peer decides the time.
func (g *Generator) interrupt(f Fault, peers []string) Fault {
	f.Kind, f.Peers, f.KillOptions = Kill, g.pickVictims(peers), g.killOptions()
	phases := g.interruptiblePhases(peers[0])
	if f.Into = phases[0]; g.chance(interruptStopChance) {
		f.Into = phases[len(phases)-1]
	}
	// The work on files mostly comes first, and is short. The rest of the time goes into waiting for others.
	took := g.Took(peers[0], f.Into)
	instant := took <= minInterruptDelay // only a change of a file can be interrupted then
	if instant {
		took = 100 * minInterruptDelay
	}
	after := g.logUniform(minInterruptDelay, took)
	if g.Real || g.chance(uniformInterruptChance) {
		after = max(minInterruptDelay, g.upTo(took))
	}
	f.Writing = g.Writes && (instant || after%2 == 0)
	f.After = twoDigits(after, 10*time.Microsecond)
	return f
}
