package main

import (
	"maps"
	"slices"
)

// network has the pointers of all live members, by name.
type network map[string]pointers

// members returns the names in the order of their identifiers.
func (w network) members() []string {
	return slices.SortedFunc(maps.Keys(w), compareIDs)
}

// best returns the first live successor of a member, or "".
func (w network) best(member string) string {
	for _, successor := range w[member].Successors {
		if w[successor].joined() {
			return successor
		}
	}
	return ""
}

// path follows the best successors from a member, and returns each member that it visits once.
func (w network) path(from string) (path []string) {
	for next := w.best(from); next != "" && !slices.Contains(path, next); next = w.best(next) {
		path = append(path, next)
	}
	return path
}

// onRing reports whether a member reaches itself. The other members are in appendages.
func (w network) onRing(member string) bool { return slices.Contains(w.path(member), member) }

// ring returns the members that are on a ring.
func (w network) ring() []string {
	return slices.DeleteFunc(w.members(), func(member string) bool { return !w.onRing(member) })
}

// principals returns the members that no list of successors skips.
func (w network) principals() []string {
	principals := w.members()
	for from, p := range w {
		for _, to := range p.Successors {
			principals = slices.DeleteFunc(principals, func(x string) bool { return between(from, x, to) })
			from = to
		}
	}
	return principals
}
