package main

import (
	"cmp"
	"context"
	"time"

	"peerlab.example/peerlab/app"
)

// write saves a change, and pushes it to all live members.
func (n *node) write(k key, removed bool) {
	n.mu.Lock()
	n.clock++
	n.seen[n.self]++
	e := entry{k, n.self, n.seen[n.self], n.clock, removed}
	n.entries[k] = e
	n.log.Append(record{Entries: []entry{e}, Seen: n.seen, Clock: n.clock})
	n.mu.Unlock()
	d := delta{From: vector{n.self: e.Seq - 1}, To: vector{n.self: e.Seq}, Entries: []entry{e}, Clock: e.Time}
	for _, to := range n.peer.Members() {
		if to.Live() && !to.Self {
			n.tasks.Go(func() { n.deliver(to, d) })
		}
	}
}

// deliver tries a push a few times. Pulls repair what it misses.
func (n *node) deliver(to app.Member, d delta) {
	for try, again := 1, true; again; try++ {
		if _, err := n.push(n.ctx, to, d); err == nil {
			return
		}
		select {
		case <-n.ctx.Done():
			return
		case <-time.After(tickInterval):
		}
		again = try < pushTries
		if n.mistake == "retry-for-ever" {
			again = true
		}
	}
}

func (n *node) onPush(_ context.Context, _ app.Member, d delta) (bool, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.mistake == "push-skips-gap" {
		d.From = nil
	}
	n.merge(d)
	return true, nil
}

// merge takes the newer entries of a delta. The version vector grows only where that leaves no gap.
func (n *node) merge(d delta) {
	var news []entry
	for _, e := range d.Entries {
		old := n.entries[e.key]
		newer := cmp.Or(cmp.Compare(e.Time, old.Time), cmp.Compare(e.Origin, old.Origin)) > 0
		take := newer && e.Seq > n.seen[e.Origin] // otherwise its tombstone may be gone
		if n.mistake == "late-add-accepted" {
			take = newer
		}
		if take {
			n.entries[e.key], news = e, append(news, e)
		}
	}
	changed := len(news) > 0
	for origin, to := range d.To {
		if d.From[origin] <= n.seen[origin] && to > n.seen[origin] {
			n.seen[origin], changed = to, true
		}
	}
	n.clock = max(n.clock, d.Clock)
	save := n.log.Append
	if n.mistake == "merge-not-saved" {
		save = n.log.Buffer
	}
	if changed {
		save(record{Entries: news, Seen: n.seen, Clock: n.clock})
	}
}
