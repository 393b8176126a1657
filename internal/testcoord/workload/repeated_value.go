package workload

import (
	"fmt"
	"slices"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
)

// checkRepeats completes a verdict with the values that some read returned more than once, although
// each was added only once. They fail only with "duplicates none", because a system may promise
// at-least-once delivery, or print each value both as a key and as its content.
func (w *commandSet) checkRepeats(found record.Verdict) record.Verdict {
	repeated := slices.DeleteFunc(slices.Clone(w.values.all), func(v trackedValue) bool { return v.repeated == nil })
	if len(repeated) == 0 {
		return found
	}
	summary := fmt.Sprintf("%d of %d values were repeated", len(repeated), len(w.values.all))
	switch {
	case found.Result == record.CheckViolated:
		w.remarks = append(w.remarks, summary)
	case w.Duplicates == "none":
		v := repeated[0]
		return withEvidence(failedVerdict(repeatedValues, "", w.repeatHistory(v), "%s", summary), v.add, v.repeated)
	default:
		w.remarks = append(w.remarks, summary+`, which "duplicates none" would forbid`)
	}
	return found
}

// repeatHistory tells what happened between the add of a value and the read that repeated it.
func (w *commandSet) repeatHistory(v trackedValue) []string {
	outcome := "acknowledged it"
	if !v.add.Passed() {
		outcome = "did not acknowledge it: " + phrase.Shorten(v.add.Err)
	}
	lines := []traceLine{
		{v.add.Start, fmt.Sprintf("%s got %q", v.add.Peer, v.add.Line)},
		{max(v.add.Start, v.add.returnedAt), v.add.Peer + " " + outcome},
		{v.repeated.End, fmt.Sprintf("%s returned it %d times", v.repeated.Peer, v.copies)},
	}
	const mostLines = 8
	for _, f := range w.faults() {
		if f.During(v.add.Start, v.repeated.End) && len(lines) < mostLines {
			lines = append(lines, traceLine{f.From, "fault: " + f.Text})
		}
	}
	return valueHistory(v.number, lines)
}
