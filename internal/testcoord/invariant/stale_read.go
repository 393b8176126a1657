package invariant

import (
	"cmp"
	"slices"
	"sort"
	"time"
)

// hasStaleRead reports whether a read returned a value that a write had replaced before the read began.
// It needs no search, also if values are written several times.
func hasStaleRead(ops []Operation) bool {
	if slices.ContainsFunc(ops, func(o Operation) bool { return o.apply != nil }) {
		return false
	}
	var done []timeMark                // of the writes that passed: the end, and the start
	byValue := map[string][]timeMark{} // of all writes: the start, and the latest time of the effect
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

// latestBy returns the latest time of the accumulated marks up to a time.
func latestBy(marks []timeMark, t time.Duration) time.Duration {
	n := sort.Search(len(marks), func(i int) bool { return marks[i].at > t })
	if n == 0 {
		return -never
	}
	return marks[n-1].latest
}
