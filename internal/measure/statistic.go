package measure

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/lib/quantity"
	"peerlab.example/peerlab/internal/record"
)

var (
	statistics = map[string]func(record.Measure) record.Number{
		"mean":   func(m record.Measure) record.Number { return m.Mean },
		"min":    func(m record.Measure) record.Number { return m.Min },
		"median": func(m record.Measure) record.Number { return m.P50 },
		"max":    func(m record.Measure) record.Number { return m.Max },
		"count":  func(m record.Measure) record.Number { return record.Number(m.Count - m.Missed) },
		"sum":    func(m record.Measure) record.Number { return m.Mean * record.Number(m.Count) },
		"stddev": deviation,
	}
	otherNames = map[string]string{
		"avg": "mean", "average": "mean", "minimum": "min", "maximum": "max", "total": "sum", "p999": "p99.9", "p9999": "p99.99",
	}
)

// StatisticNames returns the names that StatisticNamed knows, with one percentile as an example.
func StatisticNames() []string { return append(slices.Sorted(maps.Keys(statistics)), "p95") }

// StatisticNamed returns the function that computes a statistic such as "mean" or "p99.9", or nil
// for an unknown name. Call that function only with a measure that has samples.
func StatisticNamed(name string) func(record.Measure) record.Number {
	name = strings.ToLower(name)
	name = cmp.Or(otherNames[name], name)
	digits, isPercentile := strings.CutPrefix(name, "p")
	part, ok := quantity.Parse(digits + "%")
	if !isPercentile || !ok || part.Value < 0 || part.Value > 1 {
		return statistics[name]
	}
	return func(m record.Measure) record.Number {
		for _, p := range ranked(m.Samples) {
			if p.Rank >= rank(part.Value, m.Count) {
				return p.Value
			}
		}
		return record.Never
	}
}

// UnitOf returns the unit of a statistic, given the unit of the values. Only a count has a
// different one.
func UnitOf(statistic string, values record.Unit) record.Unit {
	if strings.EqualFold(statistic, "count") {
		return record.Unitless
	}
	return values
}

// deviation returns the standard deviation of the values themselves, not an estimate for a population.
func deviation(m record.Measure) record.Number {
	if m.Missed > 0 {
		return record.Never
	}
	squares := 0.0
	for _, s := range m.Samples {
		squares += float64((s.Value-m.Mean)*(s.Value-m.Mean)) * float64(s.Weight())
	}
	return record.Number(math.Sqrt(squares / float64(m.Count)))
}
