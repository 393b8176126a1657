package report

import (
	"math/rand/v2"
	"slices"

	"peerlab.example/peerlab/internal/record"
)

// This file prepares snapshots of a peer-to-peer topology for the HTML report. Each node is a peer
// with links to its neighbours. Its Component numbers its connected component, from 1, and is 0 if
// the peer is down.

// These limits keep a page small and quick. DOT files have the whole graphs.
const (
	maxGraphLinks = 60_000  // in one graph; counted separately for links to running and to dead peers
	graphBudget   = 250_000 // for all graphs of one name; a link costs 1, and a peer costs nodeCost
	nodeCost      = 4
)

// pageGraph is a graph for the scripts. Its lists have an element for each node.
type pageGraph struct {
	At         int64    `json:"at"` // microseconds
	File       string   `json:"file"`
	Peers      []string `json:"peers"`
	Component  []int    `json:"component"`
	Neighbours [][]int  `json:"neighbours"` // a sample, if there are too many
	graphCounts
}

type graphCounts struct {
	Running    int `json:"running"`
	Components int `json:"components"`
	Links      int `json:"links"` // to running peers
	Dead       int `json:"dead"`  // links to the others
}

func countGraph(g record.Graph) (c graphCounts) {
	for i, n := range g.Nodes {
		c.Components = max(c.Components, n.Component)
		if n.Component > 0 {
			c.Running++
		}
		for _, to := range neighboursOf(g, i) {
			if g.Nodes[to].Component > 0 {
				c.Links++
			} else {
				c.Dead++
			}
		}
	}
	return c
}

// neighboursOf leaves out indexes that are no nodes, which a damaged run.json can have.
func neighboursOf(g record.Graph, node int) []int {
	return slices.DeleteFunc(slices.Clone(g.Nodes[node].Neighbours), func(to int) bool { return to < 0 || to >= len(g.Nodes) })
}

// pageGraphsOf selects the snapshots of one graph that fit in a page: evenly spaced ones that
// include the last, and the one with the most components.
func pageGraphsOf(all []graphFile) (kept []pageGraph) {
	counts := make([]graphCounts, len(all))
	size, worst := 0, len(all)-1
	for i, g := range slices.Backward(all) {
		counts[i] = countGraph(g.Graph)
		size += nodeCost*len(g.Nodes) + min(counts[i].Links, maxGraphLinks) + min(counts[i].Dead, maxGraphLinks)
		if counts[i].Components > counts[worst].Components {
			worst = i
		}
	}
	every := size/graphBudget + 1
	for i, g := range all {
		if i == worst || (len(all)-1-i)%every == 0 {
			kept = append(kept, pageGraphOf(g, counts[i]))
		}
	}
	return kept
}

func pageGraphOf(g graphFile, counts graphCounts) pageGraph {
	random := rand.New(rand.NewPCG(1, 1)) // the same run gives the same page
	// If there are too many links, keep a random sample of about maxGraphLinks.
	omitLink := func(to int) bool {
		if g.Nodes[to].Component > 0 {
			return random.IntN(counts.Links) >= maxGraphLinks
		}
		return random.IntN(counts.Dead) >= maxGraphLinks
	}
	p := pageGraph{At: g.At.Microseconds(), File: g.file, graphCounts: counts}
	for i, n := range g.Nodes {
		p.Peers, p.Component = append(p.Peers, shortText(n.Peer)), append(p.Component, max(n.Component, 0))
		p.Neighbours = append(p.Neighbours, slices.DeleteFunc(neighboursOf(g.Graph, i), omitLink))
	}
	return p
}
