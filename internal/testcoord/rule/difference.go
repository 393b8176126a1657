package rule

import (
	"fmt"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/testcoord/expect"
)

// firstDifference returns the difference of the first two samples with different values, or "".
func firstDifference(samples []expect.Sample) string {
	valued := filter(samples, hasValue)
	for _, s := range valued {
		if !s.Agrees(valued[0]) {
			return difference(valued[0].Peer, valued[0].Value, s.Peer, s.Value)
		}
	}
	return ""
}

// difference returns the end of a message, which shows where the values of two peers first differ.
// It is "" if that is easy to see at their start.
func difference(peerA, valueA, peerB, valueB string) string {
	const before, shown = 20, 60 // characters
	a, b, at := []rune(valueA), []rune(valueB), 0
	for at < min(len(a), len(b)) && a[at] == b[at] {
		at++
	}
	if at < shown {
		return ""
	}
	excerpt := func(value []rune) string { return "…" + phrase.Clean(phrase.Cut(string(value[at-before:]), shown)) }
	return fmt.Sprintf("; at character %d, %s has %s but %s has %s", at+1, peerA, excerpt(a), peerB, excerpt(b))
}
