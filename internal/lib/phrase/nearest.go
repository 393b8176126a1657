package phrase

import (
	"fmt"
	"slices"
	"strings"
)

// OneOf returns nil if text is one of the values, or else an error that suggests the nearest value.
func OneOf(text string, values []string) error {
	if slices.Contains(values, text) {
		return nil
	}
	return fmt.Errorf("%q is not one of %s%s", text, strings.Join(values, ", "), DidYouMean(text, values))
}

// DidYouMean returns the end of an error message, such as `; did you mean "msg"?`. It returns "" if
// no candidate is near.
func DidYouMean(text string, candidates []string) string {
	if near := Nearest(text, candidates); near != "" {
		return fmt.Sprintf("; did you mean %q?", near)
	}
	return ""
}

// Synonyms maps words that people know from elsewhere to words of commands and suites.
var Synonyms = map[string]string{
	"send": "msg", "say": "msg", "assert": "expect", "check": "expect", "verify": "expect", "everyone": "all", "each": "all",
	"crash": "kill", "disconnect": "partition", "wait": "sleep", "==": "=", "is": "=", "<>": "!=", "=>": ">=", "=<": "<=",
}

// Nearest returns the candidate that is a synonym of s, or else the one with the smallest edit
// distance, whatever its case. That distance is at most two, and half the length of the longer word.
func Nearest(s string, candidates []string) string {
	s = strings.ToLower(s)
	if slices.Contains(candidates, Synonyms[s]) {
		return Synonyms[s]
	}
	best, found := 3, ""
	for _, c := range candidates {
		if d := Distance(s, strings.ToLower(c)); d < best && 2*d <= max(len(s), len(c)) {
			best, found = d, c
		}
	}
	return found
}

// Distance returns the optimal string alignment distance (Damerau 1964): the number of insertions,
// deletions, substitutions and swaps of neighbours, in bytes.
func Distance(a, b string) int {
	if len(a) > 64 || len(b) > 64 {
		return 64
	}
	rows := make([][]int, len(a)+1)
	for i := range rows {
		rows[i] = make([]int, len(b)+1)
		rows[i][0] = i
	}
	for j := range rows[0] {
		rows[0][j] = j
	}
	for i := 1; i <= len(a); i++ {
		for j := 1; j <= len(b); j++ {
			cost := 1
			if a[i-1] == b[j-1] {
				cost = 0
			}
			rows[i][j] = min(rows[i-1][j]+1, rows[i][j-1]+1, rows[i-1][j-1]+cost)
			if i > 1 && j > 1 && a[i-1] == b[j-2] && a[i-2] == b[j-1] {
				rows[i][j] = min(rows[i][j], rows[i-2][j-2]+1)
			}
		}
	}
	return rows[len(a)][len(b)]
}
