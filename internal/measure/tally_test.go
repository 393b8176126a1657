package measure

import (
	"testing"

	"peerlab.example/peerlab/internal/record"
)

// Merged tallies have the summary of all their values, if these have few digits.
func TestTalliesMerge(t *testing.T) {
	t.Parallel()
	first := New("", record.Unitless, []record.Sample{{Value: 1}, {Value: 123456, Times: 30}})
	for _, last := range []record.Number{-2, record.Never} {
		second := New("", record.Unitless, []record.Sample{{Value: 1}, {Value: last}})
		tally := TallyOf(first)
		tally.Merge(TallyOf(second))
		if got, want := tally.Summary(), Joined(first, second).Summary; got != want {
			t.Errorf("got %+v, want %+v", got, want)
		}
	}
}
