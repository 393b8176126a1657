package record

import "time"

// Graph is a snapshot of an overlay network: the neighbours that each peer listed at one moment.
// Statistics about it are stored as measures, with names such as "NAME.degree".
type Graph struct {
	Name string        `json:"name"`
	At   time.Duration `json:"at_ns"`
	// Nodes are the running peers, in the order of the suite, and then the peers that are down but
	// still listed as neighbours.
	Nodes []GraphNode `json:"nodes"`
}

// GraphNode is a peer in a Graph.
type GraphNode struct {
	Peer string `json:"peer"`
	// Neighbours are the peers that it has listed, as indexes of Graph.Nodes.
	Neighbours []int `json:"neighbours,omitempty"`
	// Component numbers the connected parts of the graph from 1, the largest first. It is 0 for a peer
	// that is down.
	Component int `json:"component"`
}
