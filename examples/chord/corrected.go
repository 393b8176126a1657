package main

import "slices"

// corrected follows Zave's model of a correct Chord. A list is always full, and a node adopts a
// successor only together with the list of a node that has just answered. The first ring needs more
// than listLength members.
type corrected struct{}

func (corrected) join(n *node, contact string) {
	if member, before, found := n.findPlace(contact); found {
		n.setPredecessor("join", member)
		n.setSuccessors("join", before.Successors)
	}
}

func (c corrected) maintain(n *node) {
	c.stabilize(n)
	n.notify(n.pointers().Successors[0])
}

func (corrected) stabilize(n *node) {
	list := n.pointers().Successors
	next, live := n.ask(list[0])
	if !live {
		filler := nameOf(id(list[len(list)-1]) + 1) // skips no node, and need not exist
		n.setSuccessors("stabilize", slices.Concat(list[1:], []string{filler}))
		return
	}
	n.setSuccessors("stabilize", prepend(list[0], next.Successors))
	if nearer := next.Predecessor; between(n.name, nearer, list[0]) {
		if p, live := n.ask(nearer); live {
			n.setSuccessors("stabilize", prepend(nearer, p.Successors))
		}
	}
}

// notified is the step that Zave calls rectify.
func (corrected) notified(n *node, from string) {
	if old := n.pointers().Predecessor; between(old, from, n.name) || !n.isLive(old) {
		n.setPredecessor("rectify", from)
	}
}
