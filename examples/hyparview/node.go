package main

import (
	"math/rand/v2"
	"slices"
	"time"
)

// world is the environment of a node. It calls the node from one goroutine at a time.
type world interface {
	send(to string, m message)
	after(d time.Duration, do func())
	emit(kind string, fields ...any)
	// contact returns a peer to join through, or "".
	contact() string
}

type message struct {
	Kind   string   `json:"k"`
	Peer   string   `json:"p,omitempty"` // the peer that has begun a walk
	TTL    int      `json:"t,omitempty"`
	Urgent bool     `json:"u,omitempty"`
	Names  []string `json:"n,omitempty"`
	ID     string   `json:"i,omitempty"` // the ID of a broadcast
	Hops   int      `json:"h,omitempty"`
}

type settings struct {
	active, passive int  // the sizes of the views
	flood           bool // no tree: each neighbour gets each broadcast
	joinAfter       int  // the number of ticks before the first join
}

// node is one participant. view.go has its HyParView, and tree.go its Plumtree.
type node struct {
	world
	settings
	name   string
	random *rand.Rand

	joined     bool
	joins      int // the number of join requests that it has sent
	ticks      int
	neighbours []*neighbour // the active view
	spares     []string     // the passive view
	asked      string       // the spare whose answer the node is waiting for
	offered    []string     // the names in the latest shuffle

	copies    int                 // the number of duplicate broadcasts received
	delivered map[string]int      // the hops of each broadcast, by ID
	missing   map[string][]string // by ID, the neighbours that have announced a broadcast that has not arrived
}

type neighbour struct {
	name  string
	heard int  // the tick of its latest message
	lazy  bool // it gets only the IDs of broadcasts
}

func newNode(w world, s settings, name string, random *rand.Rand) *node {
	return &node{world: w, settings: s, name: name, random: random, delivered: map[string]int{}, missing: map[string][]string{}}
}

func (n *node) start() { n.after(time.Duration(n.random.Int64N(int64(period))), n.tick) }

func (n *node) receive(from string, m message) {
	if link := n.find(from); link != nil {
		link.heard = n.ticks
	}
	if m.ID != "" {
		n.receiveTree(from, m)
	} else {
		n.receiveView(from, m)
	}
}

func (n *node) find(name string) *neighbour {
	if i := slices.IndexFunc(n.neighbours, func(b *neighbour) bool { return b.name == name }); i >= 0 {
		return n.neighbours[i]
	}
	return nil
}

// names returns the names of the neighbours, except the given ones.
func (n *node) names(except ...string) []string {
	names := []string{}
	for _, b := range n.neighbours {
		if !slices.Contains(except, b.name) {
			names = append(names, b.name)
		}
	}
	return names
}

// one returns a random name, or "".
func (n *node) one(names []string) string {
	if len(names) == 0 {
		return ""
	}
	return names[n.random.IntN(len(names))]
}

// some returns up to count random names.
func (n *node) some(count int, names []string) []string {
	names = slices.Clone(names)
	n.random.Shuffle(len(names), func(i, j int) { names[i], names[j] = names[j], names[i] })
	return names[:min(count, len(names))]
}

func without(names []string, name string) []string {
	return slices.DeleteFunc(names, func(s string) bool { return s == name })
}
