package record

import (
	"cmp"
	"slices"
	"time"
)

// unreadSince returns when a rule last read the subject of a failed step before that began.
func (r *Run) unreadSince(failed Step) (since time.Duration) {
	for _, w := range r.Watches {
		if w.Subject == failed.Evidence.Subject && w.From < failed.Start {
			since = max(since, w.To)
		}
	}
	return max(since, r.Ready)
}

// UnreadMoments returns the moments around the latest faults at which no rule has read the states that a
// failed step is about, or nil. The last one is the start of the step, whose own readings lack a state
// that has changed back.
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
		all[i].Unread = all[i].At - since
	}
	slices.SortStableFunc(all, func(a, b Reading) int { return cmp.Compare(a.At, b.At) })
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
