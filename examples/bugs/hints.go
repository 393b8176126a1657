package main

import (
	"slices"
	"strings"
	"time"

	"peerlab.example/peerlab/app"
)

// hints is a set on the disks of all peers. A peer that gets a new value keeps a hint for each other
// peer, and repeats the value until that peer confirms it. So any peer can bring another up to date.
//
// The bug: nothing repairs a replica if the hints for it are lost, as in Cassandra without a regular
// repair. That takes three faults: one peer is away, and both others restart before it returns.
type hints struct {
	*node[hintsMessage]
	values []string            // sorted
	owed   map[string][]string // the values that each peer has not confirmed
}

type hintsMessage struct {
	Kind   string // store or stored
	Values []string
}

func newHints() app.App {
	h := &hints{owed: map[string][]string{}}
	h.node = newNode("hints", 500*time.Millisecond, h)
	return h
}

func (h *hints) begin() {
	h.load("values", &h.values)
	if h.fixed {
		h.spread(h.values)
	}
}

func (h *hints) tick() {
	for _, to := range cluster {
		if len(h.owed[to]) > 0 {
			h.send(to, hintsMessage{"store", h.owed[to]})
		}
	}
}

func (h *hints) receive(from string, m hintsMessage) {
	switch m.Kind {
	case "store":
		if fresh := without(m.Values, h.values); len(fresh) > 0 {
			h.values = append(h.values, fresh...)
			slices.Sort(h.values)
			h.save("values", h.values)
			h.spread(fresh)
		}
		h.send(from, hintsMessage{"stored", m.Values})
	case "stored":
		h.owed[from] = without(h.owed[from], m.Values)
	}
}

// spread sends values to all other peers, and keeps hints for them.
func (h *hints) spread(values []string) {
	for _, to := range cluster {
		if to != h.self {
			h.owed[to] = append(without(h.owed[to], values), values...)
		}
	}
	h.sendAll(hintsMessage{"store", values})
}

// add waits until the value comes back from another peer. Then two disks have it.
func (h *hints) add(value string) error {
	h.spread([]string{value})
	return h.await(func() bool { return slices.Contains(h.values, value) })
}

func (h *hints) list() (string, error) { return strings.Join(h.values, " "), nil }

func (h *hints) Commands() []app.Spec {
	return append(h.node.Commands(), h.writer("add", "add a value", h.add), h.reader("list", "list the values", h.list))
}

// without returns the values that are not in others.
func without(values, others []string) []string {
	return slices.DeleteFunc(slices.Clone(values), func(v string) bool { return slices.Contains(others, v) })
}
