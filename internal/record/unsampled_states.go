package record

import (
	"cmp"
	"slices"
	"time"
)

// A rule samples states only while it runs, so the record lacks the states during earlier faults. A
// simulation can get them by rerunning the seed. This file chooses the moments for such reruns, and
// merges their samples ("readings") into the run. The "subject" of a rule is the state that it
// samples, such as the answer to a command.

// unreadSince returns when the subject of a failed step was last sampled before that step began.
func (r *Run) unreadSince(failed Step) (since time.Duration) {
	for _, w := range r.Watches {
		if w.Subject == failed.Evidence.Subject && w.From < failed.Start {
			since = max(since, w.To)
		}
	}
	return max(since, r.Ready)
}

// UnreadMoments returns times around the latest faults at which no rule sampled the subject of a
// failed step, or nil. The last time is the start of the step, because the step's own readings omit
// a state that changed and then changed back.
func (r *Run) UnreadMoments(failed Step) (moments []time.Duration) {
	const most = 9 // each may cost a rerun
	if failed.Status != Failed || failed.Evidence == nil || failed.Evidence.Subject == "" {
		return nil
	}
	for _, e := range r.FaultsBefore(failed.Start) {
		moments = append(moments, e.From-time.Millisecond, e.To-time.Millisecond, e.To+time.Second)
	}
	since := r.unreadSince(failed)
	moments = slices.DeleteFunc(moments, func(t time.Duration) bool { return t <= since || t >= failed.Start-time.Millisecond })
	if len(moments) == 0 {
		return nil
	}
	slices.Sort(moments)
	moments = slices.Compact(moments)
	return append(moments[max(0, len(moments)-most):], failed.Start)
}

// AddReadings merges the readings from the UnreadMoments of a step into those of the run.
func (r *Run) AddReadings(failed Step, more []Reading) {
	all, since := slices.Concat(more, r.Readings), r.unreadSince(failed)
	for i := range more {
		// The state may have changed at any time since it was last sampled.
		all[i].Unread = all[i].At - since
	}
	slices.SortStableFunc(all, func(a, b Reading) int { return cmp.Compare(a.At, b.At) })
	// Keep only the readings that differ from the previous one of their subject and peer.
	latest := map[[2]string]Reading{}
	r.Readings = nil // copies of the run share the old slice
	for _, now := range all {
		series := [2]string{now.Subject, now.Peer}
		before := latest[series]
		latest[series], now.Unread = now, min(now.Unread, now.At-before.At)
		if now.Value != before.Value || now.Lack != before.Lack {
			r.Readings = append(r.Readings, now)
		}
	}
}
