package main

import (
	"fmt"
	"slices"
)

// atLeastOneRing checks that the best successors form a cycle, as soon as there are members.
func atLeastOneRing(w network) error {
	if len(w) > 0 && len(w.ring()) == 0 {
		return fmt.Errorf("there is no ring: %w", liveSuccessors(w))
	}
	return nil
}

func atMostOneRing(w network) error {
	ring := w.ring()
	for _, member := range ring {
		if first := w.path(ring[0]); !slices.Contains(first, member) {
			return fmt.Errorf("there are two rings: %v and %v", first, w.path(member))
		}
	}
	return nil
}

// orderedRing checks that no member of a ring skips another.
func orderedRing(w network) error {
	for _, member := range w.ring() {
		for _, other := range w.path(member) {
			if between(member, other, w.best(member)) {
				return fmt.Errorf("the ring %v is out of order: %s skips %s", w.path(member), member, other)
			}
		}
	}
	return nil
}

// connectedAppendages checks that each member reaches the ring, if there is one.
func connectedAppendages(w network) error {
	if err := liveSuccessors(w); err != nil && len(w.ring()) > 0 {
		return fmt.Errorf("an appendage is cut off from the ring: %w", err)
	}
	return nil
}

// orderedMerges checks that an appendage enters the ring at its proper place. As in Zave's model,
// this ring consists of first successors.
func orderedMerges(w network) error {
	firsts := network{}
	for member, p := range w {
		firsts[member] = pointers{Successors: p.Successors[:1]}
	}
	for _, before := range firsts.ring() {
		entry := w.best(before)
		for _, member := range w.members() {
			if entry != before && !firsts.onRing(member) && w.best(member) == entry && !between(before, member, entry) {
				return fmt.Errorf("%s enters the ring between %s and %s, where it does not belong", member, before, entry)
			}
		}
	}
	return nil
}

// orderedAppendages checks that no member skips another on a path into the ring.
func orderedAppendages(w network) error {
	for _, first := range w.members() {
		way := prepend(first, w.path(first))
		way = way[:slices.IndexFunc(way, w.onRing)+1] // empty if it reaches no ring
		for i := 1; i < len(way); i++ {
			for _, other := range way {
				if between(way[i-1], other, way[i]) {
					return fmt.Errorf("the appendage %v is out of order: %s skips %s", way, way[i-1], other)
				}
			}
		}
	}
	return nil
}

// validSuccessorList checks that a list skips no live member that the list before it has.
func validSuccessorList(w network) error {
	for _, before := range w.members() {
		member := w[before].Successors[0]
		list := w[member].Successors
		for _, known := range w[before].Successors[1:] {
			if w[known].joined() && known != member && len(list) > 1 && between(list[0], known, list[1]) {
				return fmt.Errorf("the successors %v of %s skip %s, which %s knows", list, member, known, before)
			}
		}
	}
	return nil
}
