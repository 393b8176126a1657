// Package phrase writes words for people: counts, lists, durations, hints for misspelled names, and
// text that is safe for a terminal or a shell.
//
//	phrase.Counted(2, "peer") + ": " + phrase.List(names) // 2 peers: alice and bob
package phrase

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Counted returns a number and its noun, such as "1 peer" or "2 peers".
func Counted(n int, noun string) string {
	if n != 1 {
		noun += "s"
	}
	return fmt.Sprintf("%d %s", n, noun)
}

// Duration formats a duration with three significant digits. Measurements are rarely more exact.
func Duration(d time.Duration) string {
	for unit := time.Duration(1); unit < time.Second; unit *= 10 {
		if d < 1000*unit {
			return d.Round(unit).String()
		}
	}
	return d.Round(time.Second).String()
}

// PerSecond formats a rate with four significant digits, or more if its integer part is longer.
func PerSecond(rate float64) string {
	if rate >= 1000 {
		return strconv.FormatFloat(rate, 'f', 0, 64) + "/s"
	}
	return strconv.FormatFloat(rate, 'g', 4, 64) + "/s"
}

// List joins names for a sentence, such as "a, b and c".
func List(names []string) string {
	last := len(names) - 1
	if last < 1 {
		return strings.Join(names, "")
	}
	return strings.Join(names[:last], ", ") + " and " + names[last]
}

// JoinFirst joins the first n texts and counts the rest, such as "alice, bob and 3 more".
func JoinFirst(texts []string, n int, separator string) string {
	out := strings.Join(texts[:min(len(texts), n)], separator)
	if more := len(texts) - n; more > 0 {
		out += fmt.Sprintf(" and %d more", more)
	}
	return out
}

// Each returns the results of f for all items.
func Each[A, B any](items []A, f func(A) B) []B {
	out := make([]B, len(items))
	for i, item := range items {
		out[i] = f(item)
	}
	return out
}

// Without returns the names that are not in others.
func Without(names, others []string) []string {
	return slices.DeleteFunc(slices.Clone(names), In(others))
}

// Only returns the names that are also in others.
func Only(names, others []string) []string {
	wanted := In(others)
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !wanted(name) })
}

// In returns a function that reports whether a name is in the list. It does not search the list, so it
// suits a loop over thousands of names.
func In(names []string) func(name string) bool {
	set := make(map[string]bool, len(names))
	for _, name := range names {
		set[name] = true
	}
	return func(name string) bool { return set[name] }
}

// Ranges lists all names. It writes three or more with consecutive numbers as a range, such as p[1..9].
func Ranges(names []string) string {
	var parts []string
	for len(names) > 0 {
		stem, n := strings.TrimRight(names[0], "0123456789"), 0
		first, _ := strconv.Atoi(names[0][len(stem):]) // without a number, n stays 0
		for n < len(names) && names[n] == stem+strconv.Itoa(first+n) {
			n++
		}
		if n < 3 {
			parts, names = append(parts, names[0]), names[1:]
		} else {
			parts, names = append(parts, fmt.Sprintf("%s[%d..%d]", stem, first, first+n-1)), names[n:]
		}
	}
	return strings.Join(parts, ", ")
}
