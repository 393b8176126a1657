package measure

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"peerlab.example/peerlab/internal/record"
)

func withValues(values ...record.Number) (samples []record.Sample) {
	for _, v := range values {
		samples = append(samples, record.Sample{Value: v})
	}
	return samples
}

func TestCurveOfFewValues(t *testing.T) {
	t.Parallel()
	samples := append(withValues(7, record.Never, 2), record.Sample{Value: 5, Times: 10})
	want := []Point{{samples[2], 1}, {samples[3], 11}, {samples[0], 12}}
	if d := cmp.Diff(want, Curve(samples, 3)); d != "" {
		t.Errorf("-want +got:\n%s", d)
	}
}

// TestCurveKeepsItsShape compares a thinned curve with all its values, which have ties and a long tail.
func TestCurveKeepsItsShape(t *testing.T) {
	t.Parallel()
	const n, steps = 20_000, 50
	chance := rand.New(rand.NewPCG(1, 2))
	values := make([]record.Number, n)
	for i := range values {
		values[i] = record.Number(math.Round(100 * math.Exp(chance.NormFloat64())))
	}
	points := Curve(withValues(values...), steps)
	slices.Sort(values)
	if len(points) > 2*steps+2 || points[0].Value != values[0] || points[len(points)-1].Rank != n {
		t.Fatalf("got %d points from %v to %v", len(points), points[0], points[len(points)-1])
	}
	for _, v := range slices.Compact(slices.Clone(values)) {
		rank, _ := slices.BinarySearch(values, v+0.5)
		var p Point
		for _, q := range points {
			if q.Value <= v {
				p = q
			}
		}
		if p.Value == v && p.Rank != rank || rank-p.Rank >= n/steps || v-p.Value >= (values[n-1]-values[0])/steps {
			t.Errorf("%d values are at most %v, but the curve is at %+v there", rank, v, p)
		}
	}
}

func TestHistogram(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		samples []record.Sample
		want    Histogram
	}{
		"whole numbers": {withValues(3, 5, 3, record.Never), Histogram{[]int{2, 0, 1}, 3, 1, true}},
		"weights":       {[]record.Sample{{Value: 1, Times: 1e9}, {Value: 2}}, Histogram{[]int{1e9, 1}, 1, 1, true}},
		"wide":          {withValues(-1, 19, 20, 75), Histogram{[]int{1, 1, 1, 0, 1}, -1, 20, false}},
		"nearly all":    {withValues(0.6, 0.7, 0.999, 1), Histogram{[]int{1, 1, 0, 1, 1}, 6, 0.1, false}},
		"equal":         {withValues(0.9, 0.9), Histogram{[]int{2}, 1, 0.9, true}},
		"zero":          {withValues(0, 0), Histogram{[]int{2}, 0, 1, true}},
		"all missed":    {withValues(record.Never), Histogram{Width: 1}},
	} {
		if d := cmp.Diff(c.want, HistogramOf(c.samples, 5)); d != "" {
			t.Errorf("%s (-want +got):\n%s", name, d)
		}
	}
}
