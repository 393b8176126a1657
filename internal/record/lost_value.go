package record

import (
	"cmp"
	"slices"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
)

// Loss is the period in which an acknowledged value can have been lost.
type Loss struct {
	// From is the start of its write, or with Seen of the last read that returned it. From To on,
	// all reads have missed it.
	From time.Duration `json:"from_ns"`
	To   time.Duration `json:"to_ns"`
	// Seen is set if a peer returned the value before it lost it. Otherwise, the value may still
	// have been in transit at To, so a later fault can have lost it too.
	Seen bool `json:"seen,omitempty"`
}

// around returns the faults that can have contributed to a loss, the nearest first: the outages
// that began in its period, the other faults of that period, and then the rest.
func (all Faults) around(loss Loss) Faults {
	const down, during, outside = 0, 1, 2
	rank := func(e Episode) (class int, distance time.Duration) {
		switch {
		case e.From > loss.To:
			return outside, e.From - loss.To
		case e.To < loss.From:
			return outside, loss.From - e.To
		case e.Down != "" && e.From >= loss.From:
			return down, e.From - loss.From
		}
		return during, (e.From - loss.From).Abs()
	}
	nearest := slices.DeleteFunc(slices.Clone(all), func(e Episode) bool { return loss.Seen && e.From > loss.To })
	slices.SortStableFunc(nearest, func(a, b Episode) int {
		classA, distanceA := rank(a)
		classB, distanceB := rank(b)
		return cmp.Or(classA-classB, cmp.Compare(distanceA, distanceB))
	})
	return nearest
}

// TimeOf returns when a fault in the period of a loss can have caused it. Without such a fault, it
// returns the end of the period.
func (all Faults) TimeOf(loss Loss) time.Duration {
	if nearest := all.around(loss); len(nearest) > 0 && nearest[0].During(loss.From, loss.To) {
		return max(nearest[0].From, loss.From)
	}
	return loss.To
}

// LinesAround is like Lines, but selects the faults nearest to a loss.
func (all Faults) LinesAround(loss Loss) []string {
	const most = 4
	nearest := all.around(loss)
	lines := phrase.Each(all.withCorruptions(nearest[:min(len(nearest), most)]), Episode.String)
	switch more := len(all) - len(lines); {
	case more == 0:
		return lines
	case len(lines) == 0:
		return []string{"none before the value was lost"}
	default:
		return append(lines, "and "+phrase.Counted(more, "other fault"))
	}
}
