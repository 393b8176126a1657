package transit

import (
	"maps"
	"slices"
)

// Clone returns a deep copy of the model, which behaves identically. A Load (a packet or a stream)
// belongs to the model's owner, so the function load must return the owner's copy of it. Both
// models share the slices of each Path, which never change.
func (m *Model) Clone(load func(Load) Load) *Model {
	n := clone(m)
	// A transmission can be in several lists at once, and must be copied only once.
	copyOf := map[*transmission]*transmission{nil: nil}
	copyAll := func(all []*transmission) (copies []*transmission) {
		for _, p := range all {
			if copyOf[p] == nil {
				copyOf[p] = clone(p)
				copyOf[p].load = load(p.load)
			}
			copies = append(copies, copyOf[p])
		}
		return copies
	}
	n.agenda, n.events, n.freeList = copyAll(m.agenda), append([]Event(nil), m.events...), nil
	for i, event := range n.events {
		n.events[i].Load = load(event.Load)
	}
	n.links, n.traffic, n.stalled = cloneValues(m.links), cloneValues(m.traffic), maps.Clone(m.stalled)
	n.queues, n.streams, n.held = cloneValues(m.queues), cloneValues(m.streams), maps.Clone(m.held)
	for key, held := range n.held {
		n.held[key] = copyAll(held)
	}
	for _, q := range n.queues {
		q.serving, q.waiting, q.last = copyOf[q.serving], copyAll(q.waiting), maps.Clone(q.last)
		q.serving.queue = q
		for _, p := range q.waiting {
			p.queue = q
		}
	}
	for _, s := range n.streams {
		s.load, s.timer = load(s.load), copyOf[s.timer]
		s.sent, s.toRetransmit, s.outOfOrder = slices.Clone(s.sent), slices.Clone(s.toRetransmit), maps.Clone(s.outOfOrder)
	}
	return n
}

func clone[T any](p *T) *T {
	c := *p
	return &c
}

func cloneValues[K comparable, V any](m map[K]*V) map[K]*V {
	c := make(map[K]*V, len(m))
	for key, value := range m {
		c[key] = clone(value)
	}
	return c
}
