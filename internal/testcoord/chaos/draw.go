package chaos

import (
	"slices"
	"time"

	"peerlab.example/peerlab/internal/network"
)

// Possible reports whether a fault of a kind can hit a peer at this moment.
type Possible func(k Kind, peer string) bool

// mostNamed is the largest number of peers that a fault names. Their names must fit into a line.
const mostNamed = 50

// Draw returns the faults that begin at a time. Usually that is one, and none if none is possible.
// If aim is not empty, they hit that peer.
func (g *Generator) Draw(at time.Duration, aim string, possible Possible) []Fault {
	peers := g.shuffled(aim)
	candidates := peers
	if aim != "" {
		candidates = peers[:1]
	}
	kind, ok := g.kind(func(k Kind) bool {
		return slices.ContainsFunc(candidates, func(name string) bool { return possible(k, name) })
	})
	defer func() { g.drawn++ }()
	if !ok {
		return nil
	}
	f := Fault{Kind: kind, At: at, For: g.length(kind)}
	if g.Length > 0 {
		f.For = min(f.For, rounded(g.Length-at))
	}
	g.until = max(g.until, at+f.For)
	peers = slices.DeleteFunc(peers, func(name string) bool { return !possible(kind, name) })
	if kind.OfNetwork() {
		return g.rules(f, peers)
	}
	return []Fault{g.ofMachines(f, peers)}
}

// shuffled returns the peers in random order. A fault hits the first.
func (g *Generator) shuffled(first string) []string {
	peers := slices.Clone(g.Peers)
	g.random.Shuffle(len(peers), func(i, j int) { peers[i], peers[j] = peers[j], peers[i] })
	if first == "" && g.chance(0.4) {
		first = g.actor
	}
	if i := slices.Index(peers, first); i > 0 {
		peers[0], peers[i] = peers[i], peers[0]
	}
	return peers
}

// kind returns one of the possible kinds, by their weights.
func (g *Generator) kind(possible func(Kind) bool) (chosen Kind, ok bool) {
	total := 0.0
	for _, k := range g.Kinds {
		if possible(k) {
			if total += g.weights[k]; g.chance(g.weights[k] / total) {
				chosen = k
			}
		}
	}
	return chosen, total > 0
}

// ofMachines completes a fault that is not of the network.
func (g *Generator) ofMachines(f Fault, peers []string) Fault {
	f.Peers = peers[:1]
	switch f.Kind {
	case Kill, Freeze:
		if !g.Aimed && g.chance(0.35) { // several, and often all
			n := pick(g, len(peers), 1+g.random.IntN(len(peers)), 1+g.random.IntN(len(peers)))
			f.Peers = g.sorted(peers[:min(n, mostNamed)])
		}
	case Clock:
		f.Skew = pick(g, time.Second, 10*time.Second, time.Minute, 10*time.Minute, time.Hour) * pick[time.Duration](g, -1, 1)
	case Disk:
		f.State = pick(g, "full", "readonly")
	default:
		f.Peers = nil
	}
	return f
}

// rules completes a fault of the network.
func (g *Generator) rules(f Fault, peers []string) (out []Fault) {
	r := network.Rule{Kind: network.FaultKind(f.Kind)}
	switch f.Kind {
	case Latency:
		if r.Delay = g.length(Latency); g.Length == 0 { // between steps, which allow for Longest and no more
			f.For, r.Delay = rounded(f.For/2), rounded(r.Delay/3)
		}
		if g.chance(0.3) {
			r.Jitter = rounded(r.Delay / 2)
		}
	case Loss, Duplicate, Reorder:
		r.Percent = float64(10 * (1 + g.random.IntN(8)))
	case Bandwidth:
		r.BytesPerSecond = 5000 * (1 + g.random.Int64N(12))
	default:
		if len(peers) > 3 && len(peers) <= mostNamed && !g.Aimed && g.chance(0.1) {
			for _, r.Groups = range ring(peers) {
				f.Rule = r
				out = append(out, f)
			}
			return out
		}
	}
	r.Groups, r.OneWay = g.links(peers, f.Kind != Partition && !g.Aimed)
	f.Rule = r
	return []Fault{f}
}

// links returns the sides of a fault of the network. There are none if it affects all links, which
// needs mayAll.
func (g *Generator) links(peers []string, mayAll bool) (sides [][]string, oneWay bool) {
	if len(peers) == 1 || mayAll && g.chance(0.15) {
		return nil, false
	}
	sides = [][]string{peers[:1], {network.Others}}
	switch {
	case g.mild(0.5):
		sides[1] = peers[1:2]
	case !g.Aimed && g.chance(0.5):
		sides[0] = g.sorted(peers[:1+g.random.IntN(min(len(peers)/2, mostNamed))])
	}
	if oneWay = g.mild(0.45); oneWay && g.chance(0.5) {
		slices.Reverse(sides)
	}
	return sides, oneWay
}

// ring returns partitions after which each peer sees a majority, but no two peers see the same one.
func ring(peers []string) (partitions [][][]string) {
	near := (len(peers)/2 + 1) / 2 // neighbours at each side
	for i := range peers {
		var far []string
		for j, other := range peers[i+1:] {
			if d := j + 1; min(d, len(peers)-d) > near {
				far = append(far, other)
			}
		}
		if len(far) > 0 {
			partitions = append(partitions, [][]string{peers[i : i+1], far})
		}
	}
	return partitions
}

// sorted returns some peers in the order of the suite.
func (g *Generator) sorted(some []string) []string {
	return slices.DeleteFunc(slices.Clone(g.Peers), func(name string) bool { return !slices.Contains(some, name) })
}

func pick[T any](g *Generator, choices ...T) T { return choices[g.random.IntN(len(choices))] }
