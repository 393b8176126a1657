package invariant

import (
	"fmt"
	"slices"
	"time"
)

// Overlap returns a note if most reads overlap most writes of their keys, and otherwise "". Almost
// any results are then linearizable, so a pass proves little. A command with a model counts as both
// a read and a write.
func Overlap(keys ...[]Operation) string {
	const least = 10 // with fewer pairs, it is obvious that the history proves little
	pairs, apart := 0, 0
	for _, ops := range keys {
		ops = slices.DeleteFunc(slices.Clone(ops), func(o Operation) bool { return !o.Passed() || o.Line == "" })
		var starts, ends []time.Duration // of the writes
		for _, o := range ops {
			if o.Write || o.apply != nil {
				starts, ends = append(starts, o.Start), append(ends, o.End)
			}
		}
		slices.Sort(starts)
		slices.Sort(ends)
		for _, o := range ops {
			if o.Write {
				continue
			}
			// A write is apart from this read if it ended before the read, or has not begun by its
			// end.
			before, _ := slices.BinarySearch(ends, o.Start)
			begun, _ := slices.BinarySearch(starts, o.End+1)
			pairs, apart = pairs+len(starts), apart+before+len(starts)-begun
			if o.apply != nil { // it is also among the writes, and does not pair with itself
				pairs--
			}
		}
	}
	if pairs < least || 2*apart > pairs {
		return ""
	}
	return fmt.Sprintf("%d of %d read/write pairs overlap", pairs-apart, pairs)
}
