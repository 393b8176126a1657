package workload

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/lib/sleep"
	"peerlab.example/peerlab/internal/record"
)

// readLate reads again at the end of the recovery time, because a queue may redeliver a job
// long after it first took effect. In real time, it does so only if the suite has set "recovery".
// The wait does not count toward the suite's timeout. It returns passed, the verdict so far, unless
// values are lost by then, or faults keep a strict suite from reading. A value that may be late
// counts as lost only in a strict suite.
func (w *commandSet) readLate(
	ctx context.Context, passed record.Verdict, loadEnd time.Duration, mayBeLate func(trackedValue) bool,
) record.Verdict {
	if len(w.repeatedValues()) > 0 {
		return passed
	}
	if !w.Simulated && !w.fixedRecovery {
		w.repeats.Watched = new(time.Duration)
		return passed
	}
	defer sleep.PauseTimeout(ctx)()
	w.awaitEndOfRecovery(ctx, loadEnd)
	w.probing = true
	reads := make([]*operation, len(w.Peers))
	var lost []trackedValue
	w.retryAfterFaults(ctx, w.lab.Now(), func() bool {
		w.updateReads(ctx, reads)
		lost = slices.DeleteFunc(w.values.missingIn(reads...), func(v trackedValue) bool { return !w.Strict && mayBeLate(v) })
		return len(lost) == 0 && !nobodyAnswered(reads) && w.worthRetrying(reads) == nil
	})
	if len(lost) > 0 {
		if found, _ := w.verdict(reads, lost); found.Result == record.CheckViolated || w.Strict {
			return found
		}
	}
	const what = "the read for late repeats"
	w.warnOfSilentPeers(reads, what)
	const excused = "no peer answered %s; end all faults before the workload ends"
	switch {
	case !nobodyAnswered(reads):
		w.repeats.Watched = new(w.Recovery)
	case len(w.unexcusedSilences(reads)) > 0: // the warning names them
	case w.Strict:
		return w.excusedVerdict(excused, what)
	default:
		w.addWarning(record.Silent, w.Peers, excused, what)
	}
	return passed
}

func (w *commandSet) repeatedValues() []trackedValue {
	return slices.DeleteFunc(slices.Clone(w.values.all), func(v trackedValue) bool { return v.repeated == nil })
}

// checkRepeats completes a verdict with the values that some read returned more than once, although
// each was added only once. They fail only with "duplicates none", because a system may promise
// at-least-once delivery, or print each value both as a key and as its content.
func (w *commandSet) checkRepeats(found record.Verdict) record.Verdict {
	repeated := w.repeatedValues()
	w.repeats.Values, w.repeats.Repeated = len(w.values.all), len(repeated)
	summary := w.repeats.Summary()
	if summary == "" {
		return found
	}
	switch {
	case len(repeated) == 0, found.Result == record.CheckViolated:
		w.remarks = append(w.remarks, summary)
	case w.Duplicates == "none":
		v := repeated[0]
		found = withEvidence(failedVerdict(repeatedValues, "", w.repeatHistory(v), "%s", summary), v.add, v.repeated)
		found.Evidence.Value = strconv.Itoa(v.number)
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
	for _, f := range w.lab.Record().Until(w.lab.Now()).ShownEpisodes() {
		if f.During(v.add.Start, v.repeated.End) && len(lines) < mostLines {
			lines = append(lines, traceLine{f.From, "fault: " + f.Text})
		}
	}
	return valueHistory(v.number, lines)
}
