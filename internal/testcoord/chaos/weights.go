package chaos

import (
	"cmp"
	"slices"
)

// weights say how often each kind is drawn, compared with the others. The rest have minorWeight.
var weights = map[Kind]float64{Kill: 4, Latency: 2.7, Partition: 2, Freeze: 1.8, Stall: 4, Loss: 0.7, Router: 3, Move: 3}

const minorWeight = 0.5

// variant is a kind that takes the place of a similar one, if chaos has both. It shows most bugs that the other would
// show, so more kinds do not thin out those that work.
type variant struct {
	kind, of Kind
	share    float64 // of the other's weight, in the seeds that favour the variant
}

var variants = []variant{{Interrupt, Kill, 0.3}, {Stop, Kill, 0.75}, {Outage, Partition, 0.3}, {Unreachable, Partition, 0.75}}

const (
	// favouring is the share of seeds that favour a variant.
	favouring = 1.0 / 3
	// leftOut is the factor for the weight of a kind that a seed almost leaves out.
	leftOut = 1.0 / 20
)

// weigh sets the kinds and their weights for one seed.
//
// One kind of fault can hide what another would show: a kill wipes a stale state. So each seed almost leaves out half
// of the kinds, as in swarm testing (Groce and others, ISSTA 2012). If there are few faults, no kind is left out.
func (g *Generator) weigh() {
	g.kinds, g.weights = withComposed(g.Kinds), map[Kind]float64{}
	for _, k := range g.kinds {
		if g.weights[k] = cmp.Or(weights[k], minorWeight); !g.sparing() && g.chance(0.5) {
			g.weights[k] *= leftOut
		}
	}
	if g.Real { // after a kill, the group needs seconds until it works again
		g.weights[Kill], g.weights[Partition] = weights[Partition], 2*weights[Kill]
	}
	for _, v := range variants {
		if slices.Contains(g.kinds, v.kind) && slices.Contains(g.kinds, v.of) {
			g.weights[v.kind] = g.weights[v.of] * g.shareOf(v)
			g.weights[v.of] -= g.weights[v.kind]
		}
	}
	if g.slow {
		g.weights[Outage] = weights[Kill]
	}
}

// shareOf returns the share of a variant in this seed.
func (g *Generator) shareOf(v variant) float64 {
	switch {
	case g.sparing():
		return v.share * favouring
	case g.chance(favouring):
		return v.share
	}
	return v.share * leftOut
}

// withComposed returns some kinds, and those that are composed of them.
func withComposed(kinds []Kind) []Kind {
	lacks := func(k Kind) bool { return !slices.Contains(kinds, k) }
	all := slices.Clone(kinds)
	for _, k := range Composed {
		if lacks(k) && !slices.ContainsFunc(k.Parts(), lacks) {
			all = append(all, k)
		}
	}
	return all
}
