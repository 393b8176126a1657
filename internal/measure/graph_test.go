package measure

import (
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
)

// analyse returns the measures of an overlay by their suffixes.
func analyse(o Overlay) (record.Graph, map[string]record.Measure) {
	g, all := o.Analyse()
	bySuffix := map[string]record.Measure{}
	for _, m := range all {
		bySuffix[m.Name[len(o.Name):]] = m
	}
	return g, bySuffix
}

func figures(m record.Measure) []float64 {
	return phrase.Each(m.Samples, func(s record.Sample) float64 { return float64(s.Value) })
}

// numbered returns an overlay of peers whose names are numbers.
func numbered(n int, neighbours func(peer int) []int) (o Overlay) {
	for peer := range n {
		o.Views = append(o.Views, View{Peer: strconv.Itoa(peer), Neighbours: phrase.Each(neighbours(peer), strconv.Itoa)})
	}
	return o
}

func TestGraphByHand(t *testing.T) {
	t.Parallel()
	g, got := analyse(Overlay{Name: "shape", At: 5, Views: []View{
		{Peer: "alone", Neighbours: []string{"gone"}},
		{Peer: "a", Neighbours: []string{"c", "b", "a", "b"}},
		{Peer: "b", Neighbours: []string{"gone", "c"}},
		{Peer: "c", Neighbours: []string{"mute"}},
		{Peer: "mute"},
	}})
	want := record.Graph{Name: "shape", At: 5, Nodes: []record.GraphNode{
		{Peer: "alone", Neighbours: []int{5}, Component: 2},
		{Peer: "a", Neighbours: []int{2, 3}, Component: 1},
		{Peer: "b", Neighbours: []int{3, 5}, Component: 1},
		{Peer: "c", Neighbours: []int{4}, Component: 1},
		{Peer: "mute", Component: 1},
		{Peer: "gone"},
	}}
	if diff := cmp.Diff(want, g, cmpopts.EquateEmpty()); diff != "" {
		t.Errorf("graph (-want +got):\n%s", diff)
	}
	for suffix, want := range map[string][]float64{
		".components": {2}, ".largest": {0.8}, ".degree": {0, 2, 1, 1, 0}, ".indegree": {0, 0, 1, 2, 1},
		".path": {1, 2, float64(record.Never)}, ".clustering": {0, 1, 1, 1.0 / 3, 0}, ".dead": {1, 0, 1, 0, 0},
	} {
		if got := figures(got[suffix]); !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", suffix, got, want)
		}
	}
	if p := got[".path"]; p.Count != 20 || p.Missed != 8 || p.MeanSuccessful != 16.0/12 {
		t.Errorf("got %+v, want 8 paths of one link, 4 of two links, and 8 pairs without one", p)
	}
}

func TestGraphWithoutPeersOrLinks(t *testing.T) {
	t.Parallel()
	if _, got := analyse(Overlay{}); got[".components"].Count != 0 || got[".largest"].Why != "no peer was running" {
		t.Errorf("got %+v, want measures without values", got)
	}
	_, got := analyse(numbered(3, func(int) []int { return nil }))
	if got[".components"].Max != 3 || got[".path"].Missed != 6 {
		t.Errorf("got %+v, want 3 components and no path", got)
	}
}

// TestRingLattice uses the formula of Watts and Strogatz: with k neighbours, the clustering is 3(k-2)/4(k-1).
func TestRingLattice(t *testing.T) {
	t.Parallel()
	const n = MaxPathStarts
	_, got := analyse(numbered(n, func(a int) []int { return []int{(a + 1) % n, (a + 2) % n, (a + 3) % n} }))
	if c := got[".clustering"]; c.Min != 0.6 || c.Max != 0.6 {
		t.Errorf("got %s, want 0.6", c)
	}
	if p := got[".path"]; p.Count != n*(n-1) || p.Max != 167 || len(p.Samples) != 167 || len(p.Warnings) != 0 {
		t.Errorf("got %s with %d samples and the gaps %v, want all pairs in 167 samples", p, len(p.Samples), p.Warnings)
	}
}

// TestLargeGraphIsSampled uses a random graph of 10,000 peers with 5 links each. The paper on HyParView reports a
// mean path of 6.385 and a clustering of 0.00092 for such an overlay.
func TestLargeGraphIsSampled(t *testing.T) {
	t.Parallel()
	const n = 10_000
	random, partners := rand.New(rand.NewPCG(1, 0)), make([][]int, n)
	for range 5 {
		for pair := range slices.Chunk(random.Perm(n), 2) {
			partners[pair[0]] = append(partners[pair[0]], pair[1])
		}
	}
	o := numbered(n, func(peer int) []int { return partners[peer] })
	_, got := analyse(o)
	p := got[".path"]
	if math.Abs(float64(p.Mean)-6.385) > 0.15 || p.Count != MaxPathStarts*(n-1) || got[".clustering"].Mean > 0.002 {
		t.Errorf("got %s and %s", p, got[".clustering"])
	}
	wantWarnings(t, p, "starts of paths: 9000")
}

func TestSampleOfPathsRepeats(t *testing.T) {
	t.Parallel()
	mean := func(seed uint64) record.Number {
		line := numbered(MaxPathStarts+50, func(peer int) []int { return []int{peer + 1} })
		line.Seed = seed
		_, got := analyse(line)
		return got[".path"].Mean
	}
	if first, again, other := mean(1), mean(1), mean(2); first != again || first == other {
		t.Errorf("got %v and %v with one seed, and %v with another", first, again, other)
	}
}
