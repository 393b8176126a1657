package coordinator

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/experiment/explore"
	"peerlab.example/peerlab/internal/record"
)

// This file shortens the evidence of a failure, so that its summary has about 15 lines. The
// evidence is the text that a failed run prints to explain itself. Most of its lines begin with a
// label, such as "fault", "state" or "log". The others are the proof: the failed check's own
// account of what went wrong.

// briefReasons returns why a group of seeds failed, followed by a selection of the evidence. It
// limits each kind of line separately, so that a long list of faults or states cannot displace the
// proof.
func briefReasons(g *explore.Group) []string {
	// A failure that belongs to no line of the suite, such as a crash or a data race, has only its
	// stack traces as evidence, so they get more room.
	if g.Line == 0 && !g.ExitedAfterLoss {
		return failureReasons(g, detailsShown)
	}
	all := slices.DeleteFunc(slices.Clone(g.Details), func(line string) bool {
		return line == "" || workloadCountsPattern.MatchString(line)
	})
	kept := withBlamedStates(all, g.Why)
	faultsListed := g.Shrunk != nil && g.Shrunk.Repeats && len(g.Shrunk.Faults) > 0
	classify := func(line string) evidencePart {
		part := partOf(line, faultsListed)
		if g.Line == 0 && part.name == "proof" { // the program's output, which ends with its reason
			part.shown, part.fromEnd = 4, true
		}
		return part
	}
	total, seen := map[evidencePart]int{}, map[evidencePart]int{}
	for _, line := range kept {
		total[classify(line)]++
	}
	var lines []string
	for _, line := range kept {
		part := classify(line)
		seen[part]++
		// Keep the line if it is among the last, or the first, part.shown lines of its kind.
		position := seen[part]
		if part.fromEnd {
			position = total[part] - seen[part] + 1
		}
		if position <= part.shown {
			lines = append(lines, line)
		}
	}
	// Hiding a single line would save nothing, because the note takes a line too.
	if more := len(all) - len(lines); more > 1 {
		all = slices.Concat(lines, []string{fmt.Sprintf("… and %d more lines, which the run prints", more)})
	}
	if g.Why == "" {
		return all
	}
	return append([]string{g.Why}, all...)
}

// workloadCountsPattern matches the lines in which a workload counts its operations. A search
// prints its own totals instead.
var workloadCountsPattern = regexp.MustCompile(`^\S+: \d+ ok, \d+ failed, \d+ unknown$|^checked \d+ operations?, \d+ during faults`)

// withBlamedStates keeps only the "state" lines of those peers that are named in why, the message
// of the failure. Other lines stay. If no state would remain, it returns details unchanged.
func withBlamedStates(details []string, why string) []string {
	named := strings.FieldsFunc(why, func(r rune) bool { return strings.ContainsRune(` ,:;"()[]`, r) })
	isState := func(line string) bool { return strings.HasPrefix(line, "state   ") }
	kept := slices.DeleteFunc(slices.Clone(details), func(line string) bool {
		peer, _, _ := strings.Cut(strings.TrimPrefix(line, "state   "), " ")
		return isState(line) && !slices.Contains(named, peer)
	})
	if !slices.ContainsFunc(kept, isState) {
		return details
	}
	return kept
}

// evidencePart is one kind of line in the evidence. A summary shows the first few lines of each
// kind, or the last few if fromEnd is set.
type evidencePart struct {
	name    string
	shown   int
	fromEnd bool
}

// partOf classifies a line by the label that record.Step.Explained gave it. faultsListed is set if
// the summary already lists the shrunk faults.
func partOf(line string, faultsListed bool) evidencePart {
	label, rest, _ := strings.Cut(line, " ")
	// "alice | …" is the output of a command at alice. Its last lines say why it failed.
	if strings.HasPrefix(rest, "| ") {
		return evidencePart{name: label + " |", shown: 4, fromEnd: true}
	}
	switch label {
	case "fault":
		if faultsListed {
			return evidencePart{name: label, shown: 2, fromEnd: true}
		}
		return evidencePart{name: label, shown: 9, fromEnd: true} // the run lists only the relevant faults
	case "log": // the run has already selected them, from all peers
		return evidencePart{name: label, shown: record.LogLinesShown}
	case "change":
		return evidencePart{name: label, shown: 2, fromEnd: true}
	case "state": // any peer of a small group may be the one that differs
		return evidencePart{name: label, shown: 5}
	case "disk": // the run has already limited them
		return evidencePart{name: label, shown: 4}
	case "case": // a case of a mix is short, and each of its requests may matter
		return evidencePart{name: label, shown: detailsShown}
	case "waits":
		return evidencePart{name: label, shown: 3}
	case "stack", "abort":
		return evidencePart{name: label, shown: 6}
	case "cause", "blocked", "last", "later,", "help:", "signal":
		return evidencePart{name: label, shown: 2}
	case "note": // never shown: it only counts changes that the run omitted
		return evidencePart{name: label}
	}
	return evidencePart{name: "proof", shown: 7}
}
