package workload

import (
	"cmp"
	"slices"
	"strconv"

	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
)

// This file checks that the reads of the workload Set are monotonic: once a peer has returned a
// value, its later reads have that value too. The final reads alone would miss a cut reply, or the
// reply to another request.

// regression is a read that lacks values which an earlier read of the same peer had.
type regression struct {
	// shown is the latest such earlier read. It ended before read began.
	shown, read *operation
	value       int // one that shown had
	lacking     int // the number of values
}

// noteRegression compares a read that has just ended with the reads that ended before it began.
// copies says how often it has returned each value.
func (v *valueTracker) noteRegression(read *operation, copies []int) {
	found := regression{read: read}
	for i, shown := range read.shownBefore {
		if shown != nil && copies[i] == 0 {
			found.lacking++
			if found.shown == nil || shown.startSeq > found.shown.startSeq {
				found.shown, found.value = shown, v.all[i].number
			}
		}
	}
	if found.lacking > 0 && !read.Cut {
		v.regressions = append(v.regressions, found)
	}
}

// demandsMonotonicReads reports whether the job checks that reads are monotonic.
func (j *Job) demandsMonotonicReads() bool {
	return j.Consistency == monotonic || j.Consistency == "" && j.MonotonicReads
}

// checkMonotonicReads replaces a verdict with a failure if a read has lacked values, and no restart
// of its peer explains that.
func (w *commandSet) checkMonotonicReads(found record.Verdict) record.Verdict {
	if !w.demandsMonotonicReads() || found.Result == record.CheckViolated {
		return found
	}
	faults := w.faults()
	wrong := slices.DeleteFunc(slices.Clone(w.values.regressions), func(r regression) bool {
		return slices.ContainsFunc(faults, r.spansRestart)
	})
	if len(wrong) == 0 {
		return found
	}
	r := wrong[0]
	details := valueHistory(r.value, []traceLine{
		{r.shown.End, r.shown.Peer + " returned it"},
		{r.read.End, r.read.Peer + " did not, and had not restarted"},
	})
	details = append(details, r.read.String())
	const help = `if reads may go to a replica or a cache that lags, add "consistency ` + eventual + `"`
	found = failedVerdict(nonMonotonicRead, help, details, "%s lacked values that the same peer had returned before; the first lacked %d",
		phrase.Counted(len(wrong), "read"), r.lacking)
	found = withEvidence(found, r.shown, r.read)
	found.Evidence.Value = strconv.Itoa(r.value)
	return found
}

// spansRestart reports whether the peer was down, because of f, at some time from one read to the other.
func (r regression) spansRestart(f fault) bool {
	respawned := ""
	if f.Kind == event.Respawn {
		respawned = f.At[0].Peer
	}
	return cmp.Or(f.Down, respawned) == r.read.Peer && f.During(r.shown.Start, r.read.returnedAt)
}
