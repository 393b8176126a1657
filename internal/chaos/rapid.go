package chaos

import (
	"cmp"
	"slices"
	"time"

	"peerlab.example/peerlab/internal/network"
)

// Most protocol bugs need several role changes, such as elections, with client work in between.
// By default, faults come in bursts, and long ones leave little time for either. So some seeds are
// rapid: their faults are short, rarely overlap, and mostly isolate one peer. The other seeds keep
// the bursts, which find the bugs that need long outages.

func (g *Generator) isRapid() bool { return g.style.Rhythm == Rapid }

// makeRapid gives a style that rhythm, in one of two variants. In the first, partitions last long
// enough for a failover, and restarts are rare, because they would wipe the stale state that a
// partition leaves. In the second, partitions are shorter, and alternate with restarts.
func (g *Generator) makeRapid(s *Style) {
	s.Rhythm = Rapid
	span := max(g.Length/2, DefaultLongest)
	if g.chance(rapidFailoverChance) {
		s.Scale, s.RareAfter = g.logUniform(span/7, span*2/5), span/3
		setWeights(s.Weights, map[Kind]float64{Partition: failoverPartitionWeight, Kill: minorWeight})
		s.HealedKills = pick(g, 0, healedRestartChance)
	} else {
		s.Scale, s.RareAfter = g.logUniform(span/15, span/5), g.upTo(span/15)
		setWeights(s.Weights, map[Kind]float64{Partition: restartPartitionWeight, Kill: restartKillWeight})
		s.WitnessKills = witnessRestartChance
	}
	s.Scale = min(s.Scale, cmp.Or(g.Longest, s.Scale))
	if g.chance(rapidRaceChance) { // messages race
		g.addDelay(s, g.logUniform(10*time.Millisecond, 100*time.Millisecond), 0)
	}
	if g.chance(rapidLateChance) { // some messages of one peer come long after their timeouts
		g.addDelay(s, g.logUniform(span/15, span/3), pick(g, 5.0, 10, 20))
	}
}

// renewDelays returns the background latencies of the seed as new faults, unless the previous ones
// are still active. They last at most until the next rest. free lists the peers whose links may be
// slowed down, and must include all peers.
func (g *Generator) renewDelays(at time.Duration, free []string) (faults []Fault) {
	if g.style.Delays == nil || at < g.delaysUntil || !slices.Contains(g.Kinds, Latency) || len(free) < len(g.Peers) {
		return nil
	}
	rest, _ := g.rest()
	length := g.clipLength(at, min(g.longest(), rest-at))
	g.delaysUntil = at + length
	if g.Longest > 0 { // the suite limits the length of faults, and a renewal would evade that
		g.delaysUntil = never
	}
	for _, d := range g.style.Delays {
		rule := d.rule()
		if rule.Percent > 0 && len(free) > 1 {
			rule.Groups = [][]string{g.shuffledPeers("")[:1], {network.Others}}
		}
		faults = append(faults, Fault{Kind: Latency, At: at, For: length, Rule: rule})
	}
	return faults
}

// planRestart may plan a kill after a fault, at a peer that should just have saved something. That
// is either a witness of the event that triggered the fault, or a peer that has caught up after a
// partition. The fault itself hits peers[0].
func (g *Generator) planRestart(f Fault, followsEvent bool, peers []string) {
	if len(g.planned) > 0 || len(peers) < 2 || !slices.Contains(g.Kinds, Kill) {
		return
	}
	switch {
	case followsEvent && g.chance(g.style.WitnessKills):
		g.planned = []plannedKill{{at: f.At, peers: peers[1:2]}}
	case f.Kind == Partition && f.At < g.restDue && g.chance(g.style.HealedKills):
		healedAt := f.At + f.For
		catchUp := g.logUniform(g.scale/10, g.scale/2)
		g.planned = []plannedKill{{at: healedAt + catchUp, peers: g.pickVictims(peers)}}
	}
}

// rapidGap returns the time until the next fault.
func (g *Generator) rapidGap(now time.Duration) time.Duration {
	switch {
	case g.drawn == 0 && g.AtOnce:
		return 0
	case g.drawn == 0: // even short chaos has a fault
		return g.upTo(min(g.scale, g.Length/4))
	}
	gap := max(0, g.faultsEndAt-now) + g.upTo(g.scale/4)
	if g.chance(rapidOverlapChance) { // it may overlap the previous one
		return min(gap, g.logUniform(g.scale/30, g.scale))
	}
	return gap
}

// rapidFollows reports whether an event triggers the next fault of a rapid seed, and which peer
// that fault should hit. Only the application's own events, such as an election, are triggers.
// Commands and messages are not: after a standstill they would count as rare, so a fault would stop
// the system again as soon as it made progress.
func (g *Generator) rapidFollows(now time.Duration, e Event, rare bool) (aim string, ok bool) {
	if e.Own && rare && g.chance(rapidTriggerChance) {
		return e.Peer, true
	}
	// Any event also releases an overdue fault. That fault was postponed for a rest, which the
	// system's progress has since made unnecessary.
	return "", now > g.nextFaultAt
}

// Lag returns the time from an event to the fault that follows it. In a rapid seed, the peer often
// gets the time to begin its work in a new role.
func (g *Generator) Lag(now time.Duration) time.Duration {
	if g.isRapid() && g.chance(rapidLagChance) {
		restBegins, _ := g.rest()
		lag := g.logUniform(g.scale/200, g.scale/4)
		timeLeft := min(restBegins, g.Length) - now
		return min(lag, timeLeft/2)
	}
	return 0
}
