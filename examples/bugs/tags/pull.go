package main

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"peerlab.example/peerlab/app"
)

// onPull notes what a peer has, and returns the first page of what it lacks.
func (n *node) onPull(_ context.Context, from app.Member, have vector) (delta, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for origin, seq := range have {
		n.acked[from.Name][origin] = max(n.acked[from.Name][origin], seq)
	}
	d := delta{From: have}
	for _, e := range n.entries {
		if have[e.Origin] < e.Seq && e.Seq <= n.seen[e.Origin] {
			d.Entries = append(d.Entries, e)
		}
	}
	d.To, d.Clock = maps.Clone(n.seen), n.clock
	slices.SortFunc(d.Entries, func(a, b entry) int {
		return cmp.Or(cmp.Compare(a.Seq, b.Seq), cmp.Compare(a.Origin, b.Origin))
	})
	d.More = len(d.Entries) > pageSize
	if d.More {
		for _, e := range d.Entries[pageSize:] {
			d.To[e.Origin] = min(d.To[e.Origin], e.Seq-1)
		}
		d.Entries = d.Entries[:pageSize]
	}
	return d, nil
}

// tick reaps tombstones, and begins an exchange with the next peer.
func (n *node) tick(context.Context) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.reap()
	n.turn++
	if from := n.others[n.turn%len(n.others)]; !n.pulling[from] {
		n.pulling[from] = true
		n.tasks.Go(func() { n.exchange(from) })
	}
}

// exchange pulls pages from a peer until it has no more, or a call fails.
func (n *node) exchange(from string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	running := false
	for pages := 0; ; pages++ {
		have := maps.Clone(n.seen)
		n.mu.Unlock()
		d, err := n.pull(n.ctx, app.Member{Name: from}, have)
		n.mu.Lock()
		if err != nil {
			if n.mistake == "pull-never-ends" {
				running = pages > 0
			}
			break
		}
		n.merge(d)
		if len(d.Entries) > 0 {
			app.Emit(n.peer, "repaired", "from", from, "entries", len(d.Entries))
		}
		if !d.More {
			break
		}
	}
	n.pulling[from] = running
}

// reap deletes the tombstones that no peer needs any more.
func (n *node) reap() {
	var reaped []key
	for k, e := range n.entries {
		if e.Removed && n.stable(e) {
			delete(n.entries, k)
			reaped = append(reaped, k)
		}
	}
	if len(reaped) > 0 {
		n.log.Append(record{Reaped: reaped, Seen: n.seen, Clock: n.clock})
		app.Emit(n.peer, "reaped", "tombstones", len(reaped))
	}
}

// stable reports whether all peers have e, and this one has all that they wrote before.
func (n *node) stable(e entry) bool {
	for _, p := range n.others {
		has := n.acked[p][e.Origin] >= e.Seq
		ok := has && n.acked[p][p] <= n.seen[p]
		if n.mistake == "reap-before-concurrent" {
			ok = has
		}
		if !ok {
			return false
		}
	}
	return e.Seq <= n.seen[e.Origin]
}
