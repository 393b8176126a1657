package chaos

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

// A service in front of a database has no elections. Its bugs lie between two calls of one request,
// or behind a timeout. And their damage, such as a leaked connection, lasts only until its next
// restart. So with the set Cloud, some seeds have a style that keeps the damage for the checks:
//
//   - In an "in-flight" seed, most faults hit requests in flight, and only one peer ever restarts.
//   - A "lasting" seed has one or two faults that outlast timeouts and leases, and no restart after them.

// Cloud is the set of the faults that a service meets in production. Unlike Usual, it may grow.
var Cloud = slices.Concat(Usual, []Kind{Move, Clock, DNS, Fragment, Truncate})

// cloudStyle has the choices of an in-flight or a lasting seed. It is zero in other seeds.
type cloudStyle struct {
	restarting    string // in an in-flight seed, the only peer that restarts
	lastingFaults int    // in a lasting seed, the number of its faults
}

func (g *Generator) isInFlight() bool { return g.restarting != "" }
func (g *Generator) isLasting() bool  { return g.lastingFaults > 0 }

// pickCloudStyle reports whether it has given the seed one of the two styles.
func (g *Generator) pickCloudStyle() bool {
	if !g.Cloud || !g.mayHaveStyle() || len(g.Peers) == 0 {
		return false
	}
	switch draw := g.random.Float64(); {
	case draw < inFlightFraction:
		g.becomeInFlight()
	case draw < inFlightFraction+lastingFraction:
		g.becomeLasting()
	default:
		return false
	}
	if g.chance(slowLinksChance) { // requests take longer, so more faults begin in the middle of one
		g.addDelay(g.logUniform(5*time.Millisecond, 50*time.Millisecond), 0)
	}
	return true
}

func (g *Generator) becomeInFlight() {
	candidates := g.Peers
	if len(g.Targets) > 0 {
		candidates = g.Targets
	}
	g.restarting = pick(g, candidates...)
	g.scale = g.logUniform(min(DefaultLongest, g.longest()), g.longest())
	for _, k := range g.kinds {
		if !slices.Contains(g.Named, k) {
			g.weights[k] *= inFlightOtherFactor
		}
	}
	// Broken connections leave few requests to stall, so a seed concentrates on one or the other.
	maps.Copy(g.weights, pick(g, stallingWeights, breakingWeights))
}

func (g *Generator) becomeLasting() {
	g.lastingFaults = pick(g, 1, 2, 2)
	g.scale = g.longest()
	for _, k := range g.kinds {
		if !slices.Contains(g.Named, k) {
			g.weights[k] = cmp.Or(lastingWeights[k], lastingOtherWeight)
		}
	}
}

// spares reports whether the style of the seed keeps a kind of fault from a peer.
func (g *Generator) spares(k Kind, peer string) bool {
	restarts := k.Kills() || k == Stop || k == Move
	switch {
	case g.isInFlight():
		return k == Outage || restarts && peer != g.restarting
	case g.isLasting():
		return k == Outage || restarts && g.injected > 0 || g.isComplete()
	}
	return false
}

// mayPlanKill reports whether a kill of a peer may follow another fault.
func (g *Generator) mayPlanKill(peer string) bool {
	return !g.Aimed && slices.Contains(g.Kinds, Kill) && !g.isLasting() && !g.spares(Kill, peer)
}

// cloudGap returns the time until the next fault of a seed with one of the two styles.
func (g *Generator) cloudGap(now time.Duration) time.Duration {
	switch {
	case g.drawn == 0 && g.AtOnce:
		return 0
	case g.isInFlight():
		return g.upTo(min(g.scale, g.Length) / 4)
	case g.isComplete():
		return g.Length
	case g.injected > 0 && g.hadEffect() && g.chance(lastingApartChance):
		return max(0, g.faultsEndAt-now) + g.upTo(g.Length/20)
	}
	return g.upTo(g.Length / 8)
}

// isComplete reports whether a lasting seed has had all its faults. It gets more if they all missed.
func (g *Generator) isComplete() bool {
	return g.isLasting() && g.injected >= g.lastingFaults && g.hadEffect()
}

func (g *Generator) hadEffect() bool { return g.HadEffect == nil || g.HadEffect() }

// lastingLength returns the length of a fault in a lasting seed.
func (g *Generator) lastingLength() time.Duration {
	most := min(g.Length*9/10, cmp.Or(g.Longest, g.Length))
	return rounded(most/5 + g.upTo(most*4/5))
}
