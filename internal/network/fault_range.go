package network

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// nameRange is a word such as p[1..5000] in a group of a fault. It stands for the names p1 to
// p5000. Ranges exist because each peer reads, keeps and logs a fault, so a fault that spelled out
// thousands of names would take quadratic time and memory.
type nameRange struct {
	prefix      string
	first, last int
	width       int // the digits of first; a range such as 01..20 keeps its leading zeros
}

// shortestRange is the least number of names that WithRanges replaces.
const shortestRange = 10

// parseNumber reads a text that has only digits.
func parseNumber(digits string) (n int, ok bool) {
	u, err := strconv.ParseUint(digits, 10, 31)
	return int(u), err == nil
}

func parseRange(word string) (r nameRange, ok bool) {
	word, closed := strings.CutSuffix(word, "]")
	if !closed {
		return r, false
	}
	prefix, numbers, _ := strings.Cut(word, "[")
	from, to, _ := strings.Cut(numbers, "..")
	first, hasFirst := parseNumber(from)
	last, hasLast := parseNumber(to)
	return nameRange{prefix, first, last, len(from)}, hasFirst && hasLast && first <= last
}

func (r nameRange) name(n int) string { return fmt.Sprintf("%s%0*d", r.prefix, r.width, n) }

func (r nameRange) has(name string) bool {
	digits, ok := strings.CutPrefix(name, r.prefix)
	if !ok || len(digits) < r.width {
		return false
	}
	if hasExtraZero := len(digits) > r.width && digits[0] == '0'; hasExtraZero {
		return false
	}
	n, ok := parseNumber(digits)
	return ok && r.first <= n && n <= r.last
}

// IsRange reports whether a word of a fault stands for several names, as p[1..5000] does.
func IsRange(word string) bool {
	_, ok := parseRange(word)
	return ok
}

// inGroup reports whether a group has a name, by itself or in a range.
func inGroup(group []string, name string) bool {
	return slices.ContainsFunc(group, func(word string) bool {
		r, isRange := parseRange(word)
		return word == name || isRange && r.has(name)
	})
}

// WithRanges replaces long runs of names such as p1, p2, p3 with ranges.
func WithRanges(names []string) (group []string) {
	for len(names) > 0 {
		prefix := strings.TrimRight(names[0], "0123456789")
		first, numbered := parseNumber(names[0][len(prefix):])
		r := nameRange{prefix: prefix, width: len(names[0]) - len(prefix)}
		n := 1 // the length of the run that begins with names[0]
		for numbered && n < len(names) && names[n] == r.name(first+n) {
			n++
		}
		if n < shortestRange {
			group = append(group, names[:n]...)
		} else {
			group = append(group, fmt.Sprintf("%s[%0*d..%d]", prefix, r.width, first, first+n-1))
		}
		names = names[n:]
	}
	return group
}

// WithoutRanges replaces each range in a group with the peers in it.
func WithoutRanges(group, peers []string) (names []string) {
	for _, word := range group {
		if r, ok := parseRange(word); ok {
			names = append(names, slices.DeleteFunc(slices.Clone(peers), func(name string) bool { return !r.has(name) })...)
		} else {
			names = append(names, word)
		}
	}
	return names
}

// repeatedByRange returns a name that is both in a range and in another of the words, or "".
func repeatedByRange(words []string) string {
	for i, word := range words {
		r, isRange := parseRange(word)
		if !isRange {
			continue
		}
		for j, name := range words {
			if other, ok := parseRange(name); ok {
				name = other.name(other.first)
			}
			if i != j && r.has(name) {
				return name
			}
		}
	}
	return ""
}
