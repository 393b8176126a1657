package invariant

import (
	"cmp"
	"slices"
	"sort"
	"time"
)

// hasStaleRead reports whether a read returned a value that a write had replaced before the read
// began. That proves cheaply that a history is not linearizable, even if values are written several
// times. It does not apply to operations with a custom model (apply).
func hasStaleRead(ops []Operation) bool {
	if slices.ContainsFunc(ops, func(o Operation) bool { return o.apply != nil }) {
		return false
	}
	// done has a mark {end, start} for each acknowledged write. byValue has a mark {start, latest
	// time of effect} for every write.
	var done []timeMark
	byValue := map[string][]timeMark{}
	for _, o := range ops {
		if !o.Write {
			continue
		}
		byValue[o.Value] = append(byValue[o.Value], timeMark{o.Start, o.end()})
		if o.Passed() {
			done = append(done, timeMark{o.End, o.Start})
		}
	}
	accumulate(done)
	for _, marks := range byValue {
		accumulate(marks)
	}
	return slices.ContainsFunc(ops, func(o Operation) bool {
		// A read is stale if every write of its value that began in time had ended before the start
		// of some other write, which itself ended before the read began.
		value, sees := o.observedValue()
		return sees && o.Passed() && latestBy(byValue[value], o.End) < latestBy(done, o.Start-1)
	})
}

// timeMark pairs a time, by which marks are sorted, with a second time of the same write. After
// accumulate, latest is the maximum over all marks up to this one.
type timeMark struct{ at, latest time.Duration }

// accumulate sorts marks, and gives each the latest time of all marks so far.
func accumulate(marks []timeMark) {
	slices.SortFunc(marks, func(a, b timeMark) int { return cmp.Compare(a.at, b.at) })
	for i := 1; i < len(marks); i++ {
		marks[i].latest = max(marks[i].latest, marks[i-1].latest)
	}
}

// latestBy returns the largest field latest among the accumulated marks up to the time t.
func latestBy(marks []timeMark, t time.Duration) time.Duration {
	n := sort.Search(len(marks), func(i int) bool { return marks[i].at > t })
	if n == 0 {
		return -never
	}
	return marks[n-1].latest
}
