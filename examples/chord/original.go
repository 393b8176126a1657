package main

// original is Chord as published, in the reading of Zave's model chordfull.als. Each pointer is
// maintained by a step of its own.
type original struct {
	// checked adds her two obvious fixes: a node adopts only a successor that answers.
	checked bool
}

func (o original) accepts(n *node, successor string) bool { return !o.checked || n.isLive(successor) }

func (o original) join(n *node, contact string) {
	if _, before, found := n.findPlace(contact); found && o.accepts(n, before.Successors[0]) {
		n.setSuccessors("join", before.Successors[:1])
	}
}

func (o original) maintain(n *node) {
	steps := []func(*node){o.stabilize, o.reconcile, o.update, o.flush}
	steps[n.random.IntN(len(steps))](n)
}

// stabilize adopts the predecessor of the successor, if that is nearer.
func (o original) stabilize(n *node) {
	list := n.pointers().Successors
	successor := list[0]
	next, live := n.ask(successor)
	if !live {
		return
	}
	if nearer := next.Predecessor; nearer != "" && between(n.name, nearer, successor) && o.accepts(n, nearer) {
		successor = nearer
		n.setSuccessors("stabilize", prepend(successor, list[1:])) // forgets a successor that has just answered
	}
	n.notify(successor)
}

// reconcile takes the second successor from the first.
func (original) reconcile(n *node) {
	successor := n.pointers().Successors[0]
	if next, live := n.ask(successor); live && (next.Successors[0] != successor || successor == n.name) {
		n.setSuccessors("reconcile", prepend(successor, next.Successors))
	}
}

// update replaces a dead successor by the next one.
func (original) update(n *node) {
	if list := n.pointers().Successors; len(list) > 1 && !n.isLive(list[0]) {
		n.setSuccessors("update", list[1:])
	}
}

// flush forgets a dead predecessor.
func (original) flush(n *node) {
	if old := n.pointers().Predecessor; old != "" && !n.isLive(old) {
		n.setPredecessor("flush", "")
	}
}

func (original) notified(n *node, from string) {
	if old := n.pointers().Predecessor; old == "" || between(old, from, n.name) {
		n.setPredecessor("notified", from)
	}
}
