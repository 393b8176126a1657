package measure

import (
	"math"
	"slices"

	"peerlab.example/peerlab/internal/record"
)

// New returns a measure with the summary of its samples.
func New(name string, unit record.Unit, samples []record.Sample) record.Measure {
	return Summed(record.Measure{Name: name, Unit: unit, Samples: samples})
}

// Summed returns a measure with its summary brought up to date.
func Summed(m record.Measure) record.Measure {
	m.Rate, m.Summary = m.Unit == record.PerSecond, summarize(Sorted(m.Samples))
	return m
}

// Extended returns a measure with the samples and the gaps of a later round.
func Extended(m, later record.Measure) record.Measure {
	later.Samples, later.Gaps = slices.Concat(m.Samples, later.Samples), slices.Concat(m.Gaps, later.Gaps)
	if len(later.Samples) > 0 {
		later.Why = ""
	}
	return Summed(later)
}

// Sorted returns the values of some samples in ascending order.
func Sorted(samples []record.Sample) []record.Number {
	values := make([]record.Number, len(samples))
	for i, s := range samples {
		values[i] = s.Value
	}
	slices.Sort(values)
	return values
}

// Quantile returns the smallest of some sorted values that a part of them does not exceed. For example,
// 0.95 returns the 95th percentile. There must be at least one value.
func Quantile(sorted []record.Number, part float64) record.Number {
	return sorted[rank(part, len(sorted))-1]
}

// rank returns the position of a quantile among n values, from 1.
func rank(part float64, n int) int {
	const rounding = 1e-9 // 0.07 × 100 is a little more than 7
	return max(int(math.Ceil(part*float64(n)-rounding)), 1)
}

func summarize(sorted []record.Number) record.Summary {
	n := len(sorted)
	if n == 0 {
		return record.Summary{}
	}
	var sum record.Number
	for _, v := range sorted {
		sum += v
	}
	finite, _ := slices.BinarySearch(sorted, record.Never)
	return record.Summary{
		Count: n, Missed: n - finite, Mean: sum / record.Number(n), Min: sorted[0], Max: sorted[n-1],
		P50: Quantile(sorted, 0.5), P95: Quantile(sorted, 0.95), P99: Quantile(sorted, 0.99),
	}
}

// Statistics are the names of the figures of a summary.
var Statistics = []string{"mean", "min", "p50", "p95", "p99", "max"}

// Statistic returns the figure of a summary that has one of the names in Statistics.
func Statistic(s record.Summary, name string) record.Number {
	return []record.Number{s.Mean, s.Min, s.P50, s.P95, s.P99, s.Max}[slices.Index(Statistics, name)]
}
