package chaos

import (
	"cmp"
	"slices"
	"time"

	"peerlab.example/peerlab/internal/network"
)

// Most bugs of protocols need several changes of roles, with work between them. Bursts of long faults
// leave little time for either. So a brisk seed has short faults, mostly one after the other, which
// mostly isolate one peer. The other seeds keep the bursts, which find the bugs of long absences.

// rapidFraction is the fraction of brisk seeds among those that are not slow.
const rapidFraction = 0.55

// rapidStyle has the choices of a brisk seed. It is zero in other seeds.
type rapidStyle struct {
	maxIsolation time.Duration // the longest time for which a peer is isolated or down
	nextFaultAt  time.Duration // when the next fault begins, unless a rest holds it back
	// delays are active most of the time, so that other faults meet messages in flight.
	delays      []network.Fault
	delaysUntil time.Duration
	// These are the probabilities of the two restarts of planRestart.
	witnessRestart, healedRestart float64
}

func (g *Generator) isRapid() bool { return g.maxIsolation > 0 }

// mayBeRapid reports whether the suite leaves the rhythm of the faults to chaos.
func (g *Generator) mayBeRapid() bool {
	return !g.fewFaults() && !g.Aimed && g.Length > 0 && !slices.Contains(g.Named, Outage)
}

// becomeRapid makes the choices of a brisk seed. Either its partitions last long enough for a
// failover, and few restarts wipe the stale state that they leave. Or they are shorter, and alternate
// with restarts.
func (g *Generator) becomeRapid() {
	span := max(g.Length/2, DefaultLongest)
	if g.chance(0.5) {
		g.maxIsolation, g.rareAfter = g.logUniform(span/7, span*2/5), span/3
		g.weights[Partition], g.weights[Kill] = 16, minorWeight
		g.healedRestart = pick(g, 0, 0.5)
	} else {
		g.maxIsolation, g.rareAfter = g.logUniform(span/15, span/5), g.upTo(span/15)
		g.weights[Partition], g.weights[Kill] = 10, 8
		g.witnessRestart = 0.6
	}
	g.maxIsolation = min(g.maxIsolation, cmp.Or(g.Longest, g.maxIsolation))
	g.scale = g.maxIsolation
	if g.chance(0.5) { // messages race
		g.addDelay(g.logUniform(10*time.Millisecond, 100*time.Millisecond), 0)
	}
	if g.chance(0.3) { // some messages of one peer come long after their timeouts
		g.addDelay(g.logUniform(span/15, span/3), pick(g, 5.0, 10, 20))
	}
}

func (g *Generator) addDelay(mean time.Duration, percent float64) {
	mean = rounded(min(mean, g.longest()/2))
	g.delays = append(g.delays, network.Fault{Kind: network.Latency, Delay: mean, Jitter: mean, Percent: percent})
}

// renewDelays returns the delays as faults, unless these are still active. free are the peers whose
// links chaos may slow down.
func (g *Generator) renewDelays(at time.Duration, free []string) (faults []Fault) {
	if at < g.delaysUntil || !slices.Contains(g.Kinds, Latency) || len(free) < len(g.Peers) {
		return nil
	}
	rest, _ := g.rest()
	length := g.clipLength(at, min(g.longest(), rest-at))
	g.delaysUntil = at + length
	if g.Longest > 0 { // renewing them would get around that limit
		g.delaysUntil = never
	}
	for _, rule := range g.delays {
		if rule.Percent > 0 && len(free) > 1 {
			rule.Groups = [][]string{g.shuffledPeers("")[:1], {network.Others}}
		}
		faults = append(faults, Fault{Kind: Latency, At: at, For: length, Rule: rule})
	}
	return faults
}

// planRestart may let a restart follow a fault, at a peer that has just had something to save. That is
// a witness of the event which the fault follows, or a peer that has caught up after a partition.
// The fault hits the first of the peers.
func (g *Generator) planRestart(f Fault, followsEvent bool, peers []string) {
	if len(g.planned) > 0 || len(peers) < 2 || !slices.Contains(g.Kinds, Kill) {
		return
	}
	switch {
	case followsEvent && g.chance(g.witnessRestart):
		g.planned = []plannedKill{{f.At, peers[1:2]}}
	case f.Kind == Partition && f.At < g.restDue && g.chance(g.healedRestart):
		g.planned = []plannedKill{{f.At + f.For + g.logUniform(g.maxIsolation/10, g.maxIsolation/2), g.pickVictims(peers)}}
	}
}

// rapidGap returns the time until the next fault.
func (g *Generator) rapidGap(now time.Duration) time.Duration {
	switch {
	case g.drawn == 0 && g.AtOnce:
		return 0
	case g.drawn == 0: // even short chaos has a fault
		return g.upTo(min(g.maxIsolation, g.Length/4))
	}
	gap := max(0, g.faultsEndAt-now) + g.upTo(g.maxIsolation/4)
	if g.chance(0.3) { // it may overlap the previous one
		return min(gap, g.logUniform(g.maxIsolation/30, g.maxIsolation))
	}
	return gap
}

// rapidFollows is Follows outside of rests. It ignores commands and messages: after a standstill, they
// are rare, and following them would stop the system again at its first sign of life.
func (g *Generator) rapidFollows(now time.Duration, e Event, rare bool) (aim string, ok bool) {
	if e.Own && rare && g.chance(0.7) {
		return e.Peer, true
	}
	return "", now > g.nextFaultAt // work has cancelled the rest for which the fault was waiting
}

// Lag returns the time from an event to the fault that follows it. In a brisk seed, the peer often
// gets the time to begin its work in a new role.
func (g *Generator) Lag(now time.Duration) time.Duration {
	if g.isRapid() && g.chance(0.4) {
		rest, _ := g.rest()
		return min(g.logUniform(g.maxIsolation/200, g.maxIsolation/4), (min(rest, g.Length)-now)/2)
	}
	return 0
}
