package chaos

import (
	"cmp"
	"slices"
)

// weights say how often each kind is drawn, compared with the others. The rest have minorWeight.
var weights = map[Kind]float64{Kill: 3.6, Latency: 2.7, Partition: 2, Freeze: 1.8, Stall: 4, Loss: 0.7, Router: 3, Stop: 0.8}

const minorWeight = 0.5

// weigh sets the kinds and their weights for one seed.
func (g *Generator) weigh() {
	g.kinds, g.weights = slices.Clone(g.Kinds), map[Kind]float64{}
	lacks := func(k Kind) bool { return !slices.Contains(g.Kinds, k) }
	for _, k := range Composed {
		if lacks(k) && !slices.ContainsFunc(k.Parts(), lacks) {
			g.kinds = append(g.kinds, k)
		}
	}
	for _, k := range g.kinds {
		g.weights[k] = cmp.Or(weights[k], minorWeight)
	}
	switch {
	case g.Real: // after a kill, the group needs seconds until it works again
		g.weights[Kill], g.weights[Partition] = 2, 8
	case g.Every == 0:
		g.concentrate()
	}
	if g.slow {
		g.weights[Outage] = weights[Kill]
	}
}

// concentrate almost leaves out some kinds, as in swarm testing (Groce and others, ISSTA 2012). One kind of fault can
// hide what another would show: a kill wipes a stale state.
func (g *Generator) concentrate() {
	for _, k := range g.kinds {
		if g.chance(0.5) {
			g.weights[k] /= 20
		}
	}
}
