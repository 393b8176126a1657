package chaos

import (
	"cmp"
	"slices"
	"time"

	"peerlab.example/peerlab/internal/network"
)

// An outage is a partition that lasts until the sides have declared each other lost. Then peers on
// both sides restart, and have only their files to find the others again. Nothing else happens in
// the meantime, so an outage is cheap to simulate.

// fitsOutage reports whether an outage can begin at the time at. An outage holds other faults back.
// So if faults should be frequent (a fixed rate in g.Every, or a rapid seed), the suite must ask
// for outages by name.
func (g *Generator) fitsOutage(at time.Duration) bool {
	if (g.Every > 0 || g.isRapid()) && !slices.Contains(g.Kinds, Outage) {
		return false
	}
	// No pause for recovery may be due yet, and enough of the chaos must remain.
	return !g.Aimed && g.Length > 0 && at < g.restDue && g.Length-at >= min(g.longest(), g.Length)/2
}

// outage turns f into the partition of an outage, with the first few peers on one side. It plans
// one kill for each side, in the second half of the partition.
func (g *Generator) outage(f Fault, peers []string) Fault {
	f.Kind, f.For = Partition, rounded(min(g.longest()/2+g.upTo(g.longest()/2), g.Length-f.At))
	f.OfOutage = true
	n := 1 + g.random.IntN(min(max(1, len(peers)/2), maxNamedPeers))
	f.Rule = network.Fault{Kind: network.Partition, Groups: [][]string{g.inSuiteOrder(peers[:n]), {network.Others}}}

	restarts := [][]string{peers[:n], peers[n:min(len(peers), n+maxNamedPeers)]}
	if g.chance(partialRestartChance) { // some peers go on running
		for i, side := range restarts {
			restarts[i] = side[:min(len(side), 1+g.random.IntN(max(1, len(side))))]
		}
	}
	for _, side := range restarts {
		g.planned = append(g.planned, plannedKill{f.At + f.For/2 + g.upTo(f.For/2), g.inSuiteOrder(side)})
	}
	slices.SortFunc(g.planned, func(a, b plannedKill) int { return cmp.Compare(a.at, b.at) })
	return f
}
