package chaos

import (
	"slices"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/command"
)

// The kinds that only a simulated disk has. A suite writes them after "lab disk WHO".
const (
	Failing Kind = "failing" // syncs fail, and their data is never written
	Slow    Kind = "slow"    // each sync takes Fault.Delay
	Corrupt Kind = "corrupt" // damages durable data, and has no length
	// Sync makes all written data durable. It has no length, and chaos never draws it.
	Sync Kind = "sync"
)

// DiskKinds are the kinds of a simulated disk that can be picked at random. They are not in All, so
// a suite must name them to get them.
var DiskKinds = []Kind{Failing, Slow, Corrupt}

// OfSimulatedDisk reports whether only a simulated disk has this kind.
func (k Kind) OfSimulatedDisk() bool { return k == Sync || slices.Contains(DiskKinds, k) }

// diskString formats a fault of a simulated disk as a suite writes it: "disk alice slow 1s".
func (f Fault) diskString() string {
	line := []string{string(Disk), strings.Join(f.Peers, ","), string(f.Kind)}
	if f.Kind == Slow {
		line = append(line, f.Delay.String())
	}
	if f.Glob != "" {
		line = append(line, command.Quote(f.Glob))
	}
	return strings.Join(line, " ")
}

// diskFault picks the remaining fields of f, whose kind is one of the DiskKinds. The harm of such a
// fault mostly shows only when a program reads its files again, so diskFault often plans a kill
// too, as a separate fault.
func (g *Generator) diskFault(f Fault, peers []string) Fault {
	switch f.Kind {
	case Slow:
		if g.Length == 0 { // faults come between steps: this one and its last sync must fit Longest
			f.For = rounded(f.For / 2)
		}
		f.Delay = rounded(g.logUniform(f.For/50, f.For))
	case Corrupt:
		f.For = 0
	}
	if !g.mayPlanKill(peers[0]) || g.chance(diskWithoutKillChance) {
		return f
	}
	at := f.At + f.For + g.logUniform(time.Millisecond, 500*time.Millisecond)
	if f.Kind == Slow { // the peer may have answered before its sync has ended
		at = f.At + g.upTo(f.For)
	}
	victims := f.Peers
	if f.Kind != Corrupt { // the other peers may hold the only copies of the data
		victims = g.pickVictims(peers)
	}
	g.planned = []plannedKill{{at, victims}}
	return f
}
