package measure

import (
	"testing"

	"peerlab.example/peerlab/internal/record"
)

func TestOverRunsAtTheEdges(t *testing.T) {
	t.Parallel()
	never := record.Never
	for want, figures := range map[Estimate][]record.Number{
		{Mean: 3, Margin: never, Low: 3, High: 3}:                   {3},
		{Mean: 0.1, Low: 0.1, High: 0.1}:                            {0.1, 0.1, 0.1},
		{Mean: never, Never: 2, Margin: never, Low: 3, High: never}: {never, 3, never},
	} {
		if got := OverRuns(figures); got != want {
			t.Errorf("%v: got %+v, want %+v", figures, got, want)
		}
	}
}
