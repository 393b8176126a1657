package chaos

import (
	"cmp"
	"slices"
	"time"
)

// A service in front of a database has no elections. Its bugs lie between two calls of one request,
// or behind a timeout. And their damage, such as a leaked connection, lasts only until its next
// restart. So with the set Cloud, some seeds have a rhythm that keeps the damage for the checks:
//
//   - In an "in-flight" seed, most faults hit requests in flight, and only one peer ever restarts.
//   - A "lasting" seed has one or two faults that outlast timeouts and leases, and no restart after them.

// Cloud is the set of the faults that a service meets in production. Unlike Usual, it may grow.
var Cloud = slices.Concat(Usual, []Kind{Move, Clock, DNS, Fragment, Truncate, Handshake})

func (g *Generator) isLasting() bool { return g.style.Rhythm == Lasting }

// makeCloudChoices limits the restarts of a style, and usually gives it one of the two rhythms.
func (g *Generator) makeCloudChoices(s *Style) {
	s.RestartBudget = pick(g, restartBudgets...)
	switch draw := g.random.Float64(); {
	case draw < inFlightFraction:
		g.makeInFlight(s)
	case draw < inFlightFraction+lastingFraction:
		g.makeLasting(s)
	default:
		return
	}
	if g.chance(slowLinksChance) { // requests take longer, so more faults begin in the middle of one
		g.addDelay(s, g.logUniform(5*time.Millisecond, 50*time.Millisecond), 0)
	}
}

func (g *Generator) makeInFlight(s *Style) {
	candidates := g.Peers
	if len(g.Targets) > 0 {
		candidates = g.Targets
	}
	s.Rhythm, s.Restarting = InFlight, pick(g, candidates...)
	s.Scale = g.logUniform(min(DefaultLongest, g.longest()), g.longest())
	for _, k := range g.kinds {
		if !slices.Contains(g.Named, k) {
			s.Weights[k] *= inFlightOtherFactor
		}
	}
	// Broken connections leave few requests to stall, so a seed concentrates on one or the other.
	setWeights(s.Weights, pick(g, stallingWeights, stallingWeights, breakingWeights, breakingWeights, closingWeights))
}

func (g *Generator) makeLasting(s *Style) {
	s.Rhythm, s.Faults, s.Scale = Lasting, pick(g, 1, 2, 2), g.longest()
	for _, k := range g.kinds {
		if !slices.Contains(g.Named, k) {
			s.Weights[k] = cmp.Or(lastingWeights[k], lastingOtherWeight)
		}
	}
}

// spares reports whether the style of the seed keeps a kind of fault from a peer.
func (g *Generator) spares(k Kind, peer string) bool {
	switch {
	case g.isComplete(), k == Outage && g.style.keepsDamage():
		return true
	case !k.Kills() && k != Stop && k != Move:
		return false
	}
	onlyAnother := g.style.Restarting != "" && peer != g.style.Restarting
	return onlyAnother || g.isLasting() && g.injected > 0 || g.spentRestartBudget(peer)
}

// spentRestartBudget reports whether a peer has restarted often enough. For a program that imports
// many modules, a restart costs more CPU time than all its requests. A backend may cost more,
// because its restart also tests how its callers reconnect.
func (g *Generator) spentRestartBudget(peer string) bool {
	budget := g.style.RestartBudget
	if g.IsBackend != nil && g.IsBackend(peer) {
		budget *= backendBudgetFactor
	}
	return budget > 0 && g.StartCost != nil && g.restarts[peer]*g.StartCost(peer) >= budget
}

// countRestarts notes the peers that some faults restart.
func (g *Generator) countRestarts(faults []Fault) {
	for _, f := range faults {
		if f.Kind == Kill || f.Kind == Stop {
			for _, peer := range f.Peers {
				g.restarts[peer]++
			}
		}
	}
}

// mayPlanKill reports whether a kill of a peer may follow another fault.
func (g *Generator) mayPlanKill(peer string) bool {
	return !g.Aimed && slices.Contains(g.Kinds, Kill) && !g.isLasting() && !g.spares(Kill, peer)
}

// cloudGap returns the time until the next fault of a seed with one of the two rhythms.
func (g *Generator) cloudGap(now time.Duration) time.Duration {
	switch {
	case g.drawn == 0 && g.AtOnce:
		return 0
	case g.style.Rhythm == InFlight:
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
	return g.isLasting() && g.injected >= g.style.Faults && g.hadEffect()
}

func (g *Generator) hadEffect() bool { return g.HadEffect == nil || g.HadEffect() }

// lastingLength returns the length of a fault in a lasting seed.
func (g *Generator) lastingLength() time.Duration {
	most := min(g.Length*9/10, cmp.Or(g.Longest, g.Length))
	return rounded(most/5 + g.upTo(most*4/5))
}
