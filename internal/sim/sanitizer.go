package sim

import (
	"regexp"
	"strings"

	"peerlab.example/peerlab/internal/lib/phrase"
)

// SanitizerReport is a bug that AddressSanitizer or ThreadSanitizer has found on a peer's machine.
type SanitizerReport struct{ Peer, Text string }

var sanitizerColor = regexp.MustCompile(`\x1b\[\d*m`)

func (r *SanitizerReport) abortError(seed uint64) *AbortError {
	lines := strings.Split(strings.TrimSpace(sanitizerColor.ReplaceAllString(r.Text, "")), "\n")
	lines = phrase.Each(lines, phrase.Clean)
	finding, hasSummary := strings.CutPrefix(lines[len(lines)-1], "SUMMARY: ")
	if !hasSummary {
		finding = lines[0]
	}
	return &AbortError{Seed: seed, Cause: Sanitizer, Why: r.Peer + ": " + finding, Stacks: strings.Join(lines, "\n")}
}
