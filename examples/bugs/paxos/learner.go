package main

import (
	"maps"
	"slices"

	"peerlab.example/peerlab/app"
)

// catchUp fetches the chosen commands that this node lacks.
func (n *node) catchUp(from string) {
	if n.fetching {
		return
	}
	n.fetching = true
	failed := func() bool { n.fetching = false; return false }
	ask(n, from, n.fetch, n.state.Applied+1, failed, func(a answer) {
		n.fetching = false
		if n.leading { // its heartbeats vouch for its own proposals only
			return
		}
		n.install(a.Snapshot)
		for _, v := range a.Votes {
			n.learn(v.Slot, v.Command)
		}
	})
}

// onFetch returns the chosen commands from a slot on, or a snapshot.
func (n *node) onFetch(_ string, from int) (a answer) {
	if from <= n.base {
		return answer{Snapshot: n.copyState()}
	}
	for slot := from; slot <= n.state.Applied; slot++ {
		a.Votes = append(a.Votes, vote{Slot: slot, Command: n.chosen[slot]})
	}
	return a
}

func (n *node) copyState() *snapshot {
	return &snapshot{n.state.Applied, maps.Clone(n.state.Data), maps.Clone(n.state.Done)}
}

// install takes a snapshot that is ahead of this node. It may be nil.
func (n *node) install(s *snapshot) {
	if s != nil && s.Applied > n.state.Applied {
		app.Emit(n.peer, "installed", "slot", s.Applied)
		n.state = *s
		n.compact()
		n.apply()
	}
}

func (n *node) learn(slot int, c command) {
	if slot > n.state.Applied {
		n.chosen[slot] = c
		n.apply()
	}
}

// apply runs the chosen commands, up to the first gap.
func (n *node) apply() {
	for {
		c, ok := n.chosen[n.state.Applied+1]
		if !ok {
			break
		}
		n.state.Applied++
		app.Emit(n.peer, "applied", "slot", n.state.Applied, "command", c.ID)
		if c.ID != 0 && !n.state.Done[c.ID] {
			n.state.Done[c.ID], n.state.Data[c.Key] = true, c.Value
		}
	}
	if n.state.Applied >= n.base+snapshotEvery {
		n.compact()
	}
	n.wake()
}

// compact replaces the applied slots with a snapshot.
func (n *node) compact() {
	n.base = n.state.Applied
	maps.DeleteFunc(n.votes, func(slot int, _ vote) bool { return slot <= n.base })
	maps.DeleteFunc(n.chosen, func(slot int, _ command) bool { return slot <= n.base })
	records := []record{{Promised: n.promised, Snapshot: &n.state}}
	for _, slot := range slices.Sorted(maps.Keys(n.votes)) {
		records = append(records, record{Promised: n.promised, Vote: new(n.votes[slot])})
	}
	n.log.Replace(records)
}
