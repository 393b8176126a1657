package main

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
)

// parseID returns the position of a peer on a circle of 256 identifiers: p3 is at 3.
func parseID(name string) (uint8, error) {
	n, err := strconv.ParseUint(strings.TrimPrefix(name, "p"), 10, 8)
	if err != nil || name != nameOf(uint8(n)) {
		return 0, fmt.Errorf("%q has no place on the ring; use the names p0 to p255", name)
	}
	return uint8(n), nil
}

// id is parseID for a name that is known to be valid.
func id(name string) uint8 {
	n, _ := parseID(name)
	return n
}

func compareIDs(a, b string) int { return cmp.Compare(id(a), id(b)) }

func nameOf(id uint8) string { return fmt.Sprint("p", id) }

// between reports whether x comes after a and before b, clockwise. From a to a is the whole circle.
func between(a, x, b string) bool {
	return x != a && (a == b || id(x)-id(a) < id(b)-id(a))
}
