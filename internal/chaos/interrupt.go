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

// Into stands between the time and the phase of an Interruption.
const Into = "into"

// Interruption makes a kill hit a peer some time into its start or its stop. The kill causes that phase itself, so it
// needs no other fault. The zero value is a plain kill.
type Interruption struct {
	Into  Phase
	After time.Duration
}

func (i Interruption) words() string { return i.After.String() + " " + Into + " " + string(i.Into) }

// soonest is the least time of an interruption. A simulated sync takes at least this long.
const soonest = 100 * time.Microsecond

// phases returns those that chaos may interrupt at a peer.
func (g *Generator) phases(peer string) (found []Phase) {
	if g.Took == nil {
		return nil
	}
	if g.Writes || g.Took(peer, Starting) > soonest {
		found = append(found, Starting)
	}
	stops := slices.Contains(g.Kinds, Stop) || slices.Contains(g.Kinds, Interrupt)
	if stops && (g.Writes || g.Took(peer, Stopping) > soonest) {
		found = append(found, Stopping)
	}
	return found
}

// interrupt completes a kill during a phase. The first peer decides the time.
func (g *Generator) interrupt(f Fault, peers []string) Fault {
	f.Kind, f.Peers, f.Death = Kill, g.victims(peers), g.death()
	phases := g.phases(peers[0])
	if f.Into = phases[0]; g.chance(0.35) {
		f.Into = phases[len(phases)-1]
	}
	// The work on files mostly comes first, and is short. The rest of the time goes into waiting for others.
	took := g.Took(peers[0], f.Into)
	instant := took <= soonest // only a change of a file can be interrupted then
	if instant {
		took = 100 * soonest
	}
	after := g.between(soonest, took)
	if g.Real || g.chance(0.3) {
		after = max(soonest, g.upTo(took))
	}
	f.Writing = g.Writes && (instant || after%2 == 0)
	f.After = twoDigits(after, 10*time.Microsecond)
	return f
}
