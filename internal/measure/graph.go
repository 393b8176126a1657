package measure

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
)

// This file measures the shape of an overlay network, such as a gossip mesh or a DHT. It computes
// components, degrees, path lengths and clustering from the neighbours that each running peer
// lists.

// MaxPathStarts limits the number of peers from which shortest paths are computed, so that the cost
// stays linear in the number of links.
const MaxPathStarts = 1000

// View is the list of neighbours that one running peer has reported.
type View struct {
	Peer string
	// Neighbours are the names of peers. They may repeat, and include the peer itself.
	Neighbours []string
}

// Overlay has the views of all running peers at one moment. A neighbour without a view is down.
type Overlay struct {
	Name  string
	At    time.Duration
	Views []View
	// Seed chooses the peers from which paths start, if there are more than MaxPathStarts.
	Seed uint64
	// Warnings say what the views lack. Each measure has them.
	Warnings []record.Warning
}

// GraphParts are the measures of a graph.
var GraphParts = []Part{
	{".components", record.Unitless, (*graph).components},
	{".largest", record.Share, (*graph).largest},
	{".degree", record.Unitless, (*graph).degree},
	{".indegree", record.Unitless, (*graph).indegree},
	{".path", record.Unitless, (*graph).path},
	{".clustering", record.Unitless, (*graph).clustering},
	{".dead", record.Unitless, (*graph).dead},
}

// Analyse returns the graph of an overlay, and a measure for each of GraphParts.
func (o Overlay) Analyse() (record.Graph, []record.Measure) {
	g := newGraph(o)
	var all []record.Measure
	for _, part := range GraphParts {
		m := record.Measure{Why: "no peer was running"}
		if len(o.Views) > 0 {
			m = part.ofGraph(g)
		}
		m.Name, m.Unit, m.Warnings = o.Name+part.Suffix, part.Unit, o.Warnings
		all = append(all, Summed(m))
	}
	return record.Graph{Name: o.Name, At: o.At, Nodes: g.nodes}, all
}

// graph is an overlay with numbered peers. A running peer's number is its index in Views. Peers
// that are down, but still listed as neighbours, get the numbers after those.
type graph struct {
	Overlay
	nodes []record.GraphNode
	links adjacencyList // between running peers
	sizes []int         // of the components, the largest first
}

func newGraph(o Overlay) *graph {
	g := &graph{Overlay: o, links: make(adjacencyList, len(o.Views))}
	numbers := map[string]int{}
	number := func(peer string) int {
		if _, known := numbers[peer]; !known {
			numbers[peer] = len(g.nodes)
			g.nodes = append(g.nodes, record.GraphNode{Peer: peer})
		}
		return numbers[peer]
	}
	for _, v := range o.Views {
		number(v.Peer)
	}
	for a, v := range o.Views {
		listed := slices.DeleteFunc(phrase.Each(v.Neighbours, number), func(b int) bool { return b == a })
		g.nodes[a].Neighbours = sortedSet(listed)
		for _, b := range g.running(a) {
			g.links[a], g.links[b] = append(g.links[a], b), append(g.links[b], a)
		}
	}
	g.links = phrase.Each(g.links, sortedSet)
	g.numberComponents()
	return g
}

func sortedSet(numbers []int) []int {
	slices.Sort(numbers)
	return slices.Compact(numbers)
}

// running returns the running peers that a peer lists.
func (g *graph) running(peer int) []int {
	listed := g.nodes[peer].Neighbours
	firstDown, _ := slices.BinarySearch(listed, len(g.Views))
	return listed[:firstDown]
}

func (g *graph) numberComponents() {
	all := g.links.components()
	slices.SortStableFunc(all, func(a, b []int) int { return cmp.Compare(len(b), len(a)) })
	for i, peers := range all {
		g.sizes = append(g.sizes, len(peers))
		for _, peer := range peers {
			g.nodes[peer].Component = i + 1
		}
	}
}

func (g *graph) sample(peer string, value float64) record.Sample {
	return record.Sample{Peer: peer, From: g.At, To: g.At, Value: record.Number(value)}
}

func (g *graph) components() record.Measure {
	return record.Measure{Samples: []record.Sample{g.sample("", float64(len(g.sizes)))}}
}

// largest measures the fraction of the running peers that are in the largest component.
func (g *graph) largest() record.Measure {
	return record.Measure{Samples: []record.Sample{g.sample("", float64(g.sizes[0])/float64(len(g.Views)))}}
}

// ofViews returns a value for each peer.
func (g *graph) ofViews(value func(peer int) float64) (m record.Measure) {
	for peer, v := range g.Views {
		m.Samples = append(m.Samples, g.sample(v.Peer, value(peer)))
	}
	return m
}

func (g *graph) degree() record.Measure {
	return g.ofViews(func(peer int) float64 { return float64(len(g.running(peer))) })
}

// dead measures how many of each peer's neighbours are down.
func (g *graph) dead() record.Measure {
	return g.ofViews(func(peer int) float64 { return float64(len(g.nodes[peer].Neighbours) - len(g.running(peer))) })
}

func (g *graph) indegree() (m record.Measure) {
	m.Samples = phrase.Each(g.Views, func(v View) record.Sample { return g.sample(v.Peer, 0) })
	for a := range g.Views {
		for _, b := range g.running(a) {
			m.Samples[b].Value++
		}
	}
	return m
}

// clustering is the coefficient of Watts and Strogatz. It is 0 at a peer with fewer than two links.
func (g *graph) clustering() record.Measure {
	triangles := g.links.triangles()
	return g.ofViews(func(peer int) float64 {
		n := len(g.links[peer])
		possibleTriangles := n * (n - 1) / 2
		return float64(triangles[peer]) / float64(max(possibleTriangles, 1))
	})
}

// path measures the lengths of shortest paths. It has one sample for each length, weighted by the
// number of ordered pairs of peers at that distance. Pairs without a path have the value Never.
func (g *graph) path() (m record.Measure) {
	n := len(g.Views)
	starts := rand.New(rand.NewPCG(g.Seed, 0)).Perm(n)[:min(n, MaxPathStarts)]
	pairs := make([]int, n) // by distance
	apart := 0              // the pairs without a path
	search := g.links.newSearch()
	for _, start := range starts {
		componentSize := g.sizes[g.nodes[start].Component-1] // components are numbered from 1
		apart += n - componentSize
		for _, peer := range search.from(start, componentSize) {
			pairs[search.distance[peer]]++
		}
	}
	for length := 1; length < n && pairs[length] > 0; length++ {
		sample := g.sample("", float64(length))
		sample.Times = pairs[length]
		m.Samples = append(m.Samples, sample)
	}
	if apart > 0 {
		sample := g.sample("", float64(record.Never))
		sample.Times = apart
		m.Samples = append(m.Samples, sample)
	}
	if len(m.Samples) == 0 {
		m.Why = "no running peers were linked"
	}
	m.LeftOut.Add("starts of paths", n-len(starts))
	return m
}
