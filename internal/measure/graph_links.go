package measure

import "slices"

// adjacencyList is an undirected graph. It has the neighbours of each node, in ascending order.
type adjacencyList [][]int

// breadthFirstSearch can run many searches on one graph. Each costs only as much as the nodes that
// it reaches.
type breadthFirstSearch struct {
	links    adjacencyList
	distance []int // from the latest start; -1 for a node that was not reached
	reached  []int
}

func (l adjacencyList) newSearch() *breadthFirstSearch {
	return &breadthFirstSearch{links: l, distance: slices.Repeat([]int{-1}, len(l))}
}

// from returns the nodes that start can reach, including itself. They are valid until the next call. It stops
// once it has enough nodes, which saves most of the work in a dense graph.
func (s *breadthFirstSearch) from(start, enough int) []int {
	for _, node := range s.reached {
		s.distance[node] = -1
	}
	s.reached, s.distance[start] = append(s.reached[:0], start), 0
	for i := 0; i < len(s.reached) && len(s.reached) < enough; i++ {
		node := s.reached[i]
		for _, next := range s.links[node] {
			if s.distance[next] < 0 {
				s.reached, s.distance[next] = append(s.reached, next), s.distance[node]+1
			}
		}
	}
	return s.reached
}

// components returns the nodes of each connected part.
func (l adjacencyList) components() (all [][]int) {
	s, found := l.newSearch(), make([]bool, len(l))
	for start := range l {
		if found[start] {
			continue
		}
		nodes := slices.Clone(s.from(start, len(l)))
		for _, node := range nodes {
			found[node] = true
		}
		all = append(all, nodes)
	}
	return all
}

// triangles returns, for each node, the number of links between its neighbours.
func (l adjacencyList) triangles() []int {
	// onward directs each link to its node with more links. So each triangle is found once, from
	// its node with the fewest links, and a hub does not cost the square of its links.
	onward := make(adjacencyList, len(l))
	for a, near := range l {
		for _, b := range near {
			if len(l[b]) > len(near) || len(l[b]) == len(near) && b > a {
				onward[a] = append(onward[a], b)
			}
		}
	}
	// linkedTo[b] is a if b is in onward[a], for the current node a.
	counts, linkedTo := make([]int, len(l)), slices.Repeat([]int{-1}, len(l))
	for a, near := range onward {
		for _, b := range near {
			linkedTo[b] = a
		}
		for _, b := range near {
			for _, c := range onward[b] {
				if linkedTo[c] == a {
					counts[a]++
					counts[b]++
					counts[c]++
				}
			}
		}
	}
	return counts
}
