package measure

import (
	"cmp"
	"math"
	"slices"

	"peerlab.example/peerlab/internal/record"
)

// This file prepares the samples of a measure for charts: a cumulative distribution, and a
// histogram. A sample with the value Never stands for something that did not arrive, and is not
// drawn.

// Point is a sample with its rank: the number of values up to and including it, in ascending order.
type Point struct {
	record.Sample
	Rank int
}

// ranked returns the samples in ascending order, without those that are Never.
func ranked(samples []record.Sample) []Point {
	points := make([]Point, 0, len(samples))
	for _, s := range samples {
		if s.Value != record.Never {
			points = append(points, Point{Sample: s})
		}
	}
	slices.SortFunc(points, func(a, b Point) int { return cmp.Compare(a.Value, b.Value) })
	rank := 0
	for i := range points {
		rank += points[i].Weight()
		points[i].Rank = rank
	}
	return points
}

// Curve returns the points of the cumulative distribution of the samples, in ascending order and
// without those that are Never. If there are more than steps, it thins them out to at most
// 2·steps+2, and keeps the smallest and the largest value. It omits a value only if that is close
// to an earlier one: within 1/steps of the total count in rank, and within 1/steps of the range of
// values.
func Curve(samples []record.Sample, steps int) []Point {
	all := ranked(samples)
	if len(all) <= steps {
		return all
	}
	first, last := all[0], all[len(all)-1]
	far := func(p, before Point) bool {
		return (p.Rank-before.Rank)*steps >= last.Rank || (p.Value-before.Value)*record.Number(steps) >= last.Value-first.Value
	}
	var kept []Point
	for i, p := range all[:len(all)-1] {
		// Of equal values, take only the last, whose rank counts them all.
		if all[i+1].Value > p.Value && (len(kept) == 0 || far(p, kept[len(kept)-1])) {
			kept = append(kept, p)
		}
	}
	return append(kept, last)
}

// Histogram counts values in bins of a round width.
type Histogram struct {
	// Counts[i] counts the values from (First+i)·Width to just below the next multiple of Width.
	Counts []int   `json:"counts"`
	First  float64 `json:"first"`
	Width  float64 `json:"width"`
	// Exact is set if each value is the lower bound of its bin, as small whole numbers are.
	Exact bool `json:"exact"`
}

// HistogramOf counts samples in at most bins+1 bins. It leaves out those that are Never.
func HistogramOf(samples []record.Sample, bins int) Histogram {
	const rounding = 1e-9 // 0.3 / 0.1 is a little less than 3
	all := ranked(samples)
	if len(all) == 0 {
		return Histogram{Width: 1}
	}
	h := Histogram{Width: binWidth(all, bins), Exact: true}
	h.First = math.Floor(float64(all[0].Value)/h.Width + rounding)
	for _, p := range all {
		place := float64(p.Value)/h.Width + rounding
		bin := int(math.Floor(place) - h.First)
		for len(h.Counts) <= bin {
			h.Counts = append(h.Counts, 0)
		}
		h.Counts[bin] += p.Weight()
		h.Exact = h.Exact && place-math.Floor(place) < 2*rounding
	}
	return h
}

// binWidth returns a round width that divides the range of values into about that many bins: 1, 2
// or 5 times a power of ten, and at least 1 for whole numbers. If all values are equal, it returns
// their magnitude.
func binWidth(sorted []Point, bins int) float64 {
	const tiny = 1e-300
	least, most := float64(sorted[0].Value), float64(sorted[len(sorted)-1].Value)
	rough := most/float64(bins) - least/float64(bins) // their difference could overflow
	if rough < tiny {
		return cmp.Or(math.Abs(most), math.Abs(least), 1)
	}
	if !slices.ContainsFunc(sorted, func(p Point) bool { return math.Mod(float64(p.Value), 1) != 0 }) {
		rough = max(rough, 1)
	}
	power := math.Pow10(int(math.Floor(math.Log10(rough))))
	for _, factor := range []float64{1, 2, 5} {
		if factor*power >= rough {
			return factor * power
		}
	}
	return 10 * power
}
