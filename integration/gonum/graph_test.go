package gonum

import (
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	gonum "gonum.org/v1/gonum/graph"
	"gonum.org/v1/gonum/graph/path"
	"gonum.org/v1/gonum/graph/simple"
	"gonum.org/v1/gonum/graph/topo"
	"gonum.org/v1/gonum/stat"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/measure"
	"peerlab.example/peerlab/internal/record"
)

func TestGraph(t *testing.T) {
	t.Parallel()
	for seed := range uint64(60) {
		random := rand.New(rand.NewPCG(seed, 0))
		n := 2 + random.IntN(60)
		most := 1 + random.IntN([]int{2, 5, n}[seed%3]) // from dust to dense graphs
		directed, undirected := simple.NewDirectedGraph(), simple.NewUndirectedGraph()
		for peer := range n {
			directed.AddNode(simple.Node(peer))
			undirected.AddNode(simple.Node(peer))
		}
		var overlay measure.Overlay
		for a := range n {
			listed := random.Perm(n + 3)[:random.IntN(min(most, n)+1)] // three peers are down
			for _, b := range listed {
				if b < n && b != a {
					directed.SetEdge(simple.Edge{F: simple.Node(a), T: simple.Node(b)})
					undirected.SetEdge(simple.Edge{F: simple.Node(a), T: simple.Node(b)})
				}
			}
			overlay.Views = append(overlay.Views, measure.View{Peer: strconv.Itoa(a), Neighbours: phrase.Each(listed, strconv.Itoa)})
		}
		_, measures := overlay.Analyse()
		got := map[string]record.Measure{}
		for _, m := range measures {
			got[m.Name] = m // the overlay has no name, so this is only a suffix
		}
		for suffix, want := range oracle(directed, undirected) {
			if diff := cmp.Diff(summaryOf(want), got[suffix].Summary, cmp.Comparer(near), cmpopts.IgnoreFields(record.Summary{}, "Missed", "MeanSuccessful")); diff != "" {
				t.Errorf("seed %d, %s (-want +got):\n%s", seed, suffix, diff)
			}
		}
	}
}

func near(a, b record.Number) bool { return a == b || math.Abs(float64(a-b)) < 1e-9 }

// oracle returns the values of the measures according to gonum.
func oracle(directed *simple.DirectedGraph, g *simple.UndirectedGraph) map[string][]float64 {
	nodes, parts, paths := gonum.NodesOf(g.Nodes()), topo.ConnectedComponents(g), path.DijkstraAllPaths(g)
	largest := slices.Max(phrase.Each(parts, func(part []gonum.Node) int { return len(part) }))
	want := map[string][]float64{
		".components": {float64(len(parts))}, ".largest": {float64(largest) / float64(len(nodes))}, ".path": nil,
	}
	add := func(suffix string, value float64) { want[suffix] = append(want[suffix], value) }
	for _, a := range nodes {
		add(".degree", float64(directed.From(a.ID()).Len()))
		add(".indegree", float64(directed.To(a.ID()).Len()))
		add(".clustering", naiveClustering(g, a))
		for _, b := range nodes {
			if length := paths.Weight(a.ID(), b.ID()); length > 0 {
				add(".path", length)
			}
		}
	}
	return want
}

func naiveClustering(g *simple.UndirectedGraph, of gonum.Node) float64 {
	linked, near := 0, gonum.NodesOf(g.From(of.ID()))
	for _, a := range near {
		for _, b := range near {
			if g.HasEdgeBetween(a.ID(), b.ID()) {
				linked++
			}
		}
	}
	return float64(linked) / float64(max(len(near)*(len(near)-1), 1))
}

func summaryOf(values []float64) record.Summary {
	if len(values) == 0 {
		return record.Summary{}
	}
	slices.Sort(values)
	at := func(part float64) record.Number {
		return record.Number(stat.Quantile(part, stat.Empirical, values, nil))
	}
	return record.Summary{
		Count: len(values), Mean: record.Number(stat.Mean(values, nil)),
		Min: at(0), P50: at(0.5), P95: at(0.95), P99: at(0.99), Max: at(1),
	}
}
