package chaos

import (
	"slices"
	"time"
)

// Phase is the start or the shutdown of a peer: its process runs, but takes no commands.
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

// interruptiblePhases returns the phases of a peer that a random kill may hit. A phase must last
// long enough, unless the kill can be timed to a change of a file (g.Writes).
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

// interrupt turns f into a kill during a start or a shutdown. It picks the delay from the time that
// peers[0] needs for that phase.
func (g *Generator) interrupt(f Fault, peers []string) Fault {
	f.Kind, f.Peers, f.KillOptions = Kill, g.pickVictims(peers), g.killOptions()
	phases := g.interruptiblePhases(peers[0])
	if f.Into = phases[0]; g.chance(interruptStopChance) {
		f.Into = phases[len(phases)-1]
	}
	// A program mostly works on its files early in a phase, and then waits for other peers. So the
	// delay is usually log-uniform, which favours early moments.
	took := g.Took(peers[0], f.Into)
	instant := took <= minInterruptDelay // only a change of a file can be interrupted then
	if instant {
		took = 100 * minInterruptDelay
	}
	after := g.logUniform(minInterruptDelay, took)
	if g.Real || g.chance(uniformInterruptChance) {
		after = max(minInterruptDelay, g.upTo(took))
	}
	// The lowest bit of the random delay serves as a coin flip.
	f.Writing = g.Writes && (instant || after%2 == 0)
	f.After = twoDigits(after, 10*time.Microsecond)
	return f
}
