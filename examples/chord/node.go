package main

import (
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
)

// listLength is the length of a full list of successors. The papers call it r.
const listLength = 2

// pointers is the state of a node.
type pointers struct {
	Successors  []string `json:"successors"`
	Predecessor string   `json:"predecessor"`
}

// joined reports whether the node is a member of the ring's network.
func (p pointers) joined() bool { return len(p.Successors) > 0 }

// protocol is a variant of Chord. A node takes one step at a time.
type protocol interface {
	// join tries to make n a member, with the help of another node.
	join(n *node, contact string)
	// maintain is called regularly at each member.
	maintain(n *node)
	// notified is called when another node has n as its successor.
	notified(n *node, from string)
}

var variants = map[string]protocol{
	"original":  original{},
	"checked":   original{checked: true},
	"corrected": corrected{},
}

// transport connects a node to all nodes, including itself.
type transport interface {
	// ask returns the pointers of a node, if it is a live member.
	ask(name string) (p pointers, live bool)
	// notify tells a node that the caller may be its predecessor.
	notify(name string)
}

// node has the state and the steps that all variants share.
type node struct {
	transport
	name   string
	random *rand.Rand                       // used only for its steps, so that shrinking does not change them
	emit   func(step string, fields ...any) // logs a change of the pointers

	mu    sync.Mutex
	state pointers
}

func (n *node) pointers() pointers {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.state
}

// setSuccessors replaces the list, and cuts it to listLength.
func (n *node) setSuccessors(step string, list []string) {
	list = list[:min(len(list), listLength)]
	n.mu.Lock()
	defer n.mu.Unlock()
	if !slices.Equal(list, n.state.Successors) {
		n.state.Successors = list
		n.emit(step, "successors", strings.Join(list, ","))
	}
}

func (n *node) setPredecessor(step, name string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if name != n.state.Predecessor {
		n.state.Predecessor = name
		n.emit(step, "predecessor", name)
	}
}

func (n *node) isLive(name string) bool {
	_, live := n.ask(name)
	return live
}

// create makes n a member of the first ring. founders has the members of that ring, clockwise.
func (n *node) create(founders []string) {
	if len(founders) == 1 {
		n.setSuccessors("create", founders)
		return
	}
	i := slices.Index(founders, n.name)
	others := slices.Concat(founders[i+1:], founders[:i])
	n.setSuccessors("create", others)
	n.setPredecessor("create", others[len(others)-1])
}

// findPlace follows the successors from a contact to the member after which n belongs.
func (n *node) findPlace(contact string) (member string, p pointers, found bool) {
	seen := map[string]bool{}
	for member = contact; !seen[member]; member = p.Successors[0] {
		seen[member] = true
		if p, found = n.ask(member); !found || between(member, n.name, p.Successors[0]) {
			return member, p, found
		}
	}
	return "", pointers{}, false
}

// prepend returns a new list.
func prepend(first string, rest []string) []string { return append([]string{first}, rest...) }
