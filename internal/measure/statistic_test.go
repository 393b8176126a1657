package measure

import (
	"testing"

	"peerlab.example/peerlab/internal/record"
)

func TestStatisticNamed(t *testing.T) {
	t.Parallel()
	m := New("m", record.Unitless, []record.Sample{{Value: 9}, {Value: 4, Times: 3}, {Value: 2}, {Value: 5, Times: 2}, {Value: 7}})
	for name, want := range map[string]record.Number{
		"p0": 2, "p12.5": 2, "p13": 4, "median": 4, "P87": 7, "p999": 9, "avg": 5, "count": 8, "sum": 40, "stddev": 2,
	} {
		if got := StatisticNamed(name)(m); got != want {
			t.Errorf("%s: got %v, want %v", name, got, want)
		}
	}
	if StatisticNamed("p101") != nil || StatisticNamed("p") != nil {
		t.Error("p101 or p is a percentile")
	}
}
