package main

import "time"

// graftAfter is how long a node waits for a broadcast that a neighbour has announced.
const graftAfter = 500 * time.Millisecond

// broadcast logs "publish". Each node, this one too, logs "deliver" once.
func (n *node) broadcast(id string) {
	n.emit("publish", "id", id)
	n.deliver(n.name, id, 0)
}

func (n *node) deliver(from, id string, hops int) {
	n.delivered[id] = hops
	delete(n.missing, id)
	n.emit("deliver", "id", id, "hops", hops)
	for _, b := range n.neighbours {
		switch {
		case b.name == from:
			b.lazy = false
		case b.lazy:
			n.send(b.name, message{Kind: "have", ID: id})
		default:
			n.send(b.name, message{Kind: "gossip", ID: id, Hops: hops + 1})
		}
	}
}

func (n *node) receiveTree(from string, m message) {
	hops, known := n.delivered[m.ID]
	switch {
	case m.Kind == "gossip" && !known:
		n.deliver(from, m.ID, m.Hops)
	case m.Kind == "gossip":
		n.copies++
		if !n.flood {
			n.setLazy(from, true)
			n.send(from, message{Kind: "prune", ID: m.ID})
		}
	case m.Kind == "prune":
		n.setLazy(from, true)
	case m.Kind == "have" && !known:
		if n.missing[m.ID] == nil {
			n.after(graftAfter, func() { n.graft(m.ID) })
		}
		n.missing[m.ID] = append(n.missing[m.ID], from)
	case m.Kind == "graft" && known:
		n.setLazy(from, false)
		n.send(from, message{Kind: "gossip", ID: m.ID, Hops: hops + 1})
	}
}

// graft asks the next neighbour that has announced a missing broadcast, and adds its link to the tree.
func (n *node) graft(id string) {
	holders := n.missing[id]
	if len(holders) == 0 {
		delete(n.missing, id)
		return
	}
	n.missing[id] = holders[1:]
	n.setLazy(holders[0], false)
	n.send(holders[0], message{Kind: "graft", ID: id})
	n.after(graftAfter/2, func() { n.graft(id) })
}

func (n *node) setLazy(name string, lazy bool) {
	if b := n.find(name); b != nil {
		b.lazy = lazy
	}
}
