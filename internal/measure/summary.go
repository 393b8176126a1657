package measure

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"peerlab.example/peerlab/internal/record"
)

// New returns a measure with the summary of its samples.
func New(name string, unit record.Unit, samples []record.Sample) record.Measure {
	return Summed(record.Measure{Name: name, Unit: unit, Samples: samples})
}

// Summed returns m with its statistics computed from its samples.
func Summed(m record.Measure) record.Measure {
	m.Rate, m.Summary = m.Unit == record.PerSecond, summarize(m.Samples)
	return m
}

// Joined returns one measure with the samples and the warnings of several rounds, as when a suite
// repeats a "measure" line in a loop.
func Joined(rounds ...record.Measure) (all record.Measure) {
	for _, round := range rounds {
		all = extend(all, round)
	}
	return Summed(all)
}

// extend returns m joined with a later round. It appends to m.Samples. The fields that it does not
// join come from the later round, so the summary is outdated.
func extend(m, later record.Measure) record.Measure {
	if len(m.Samples) > 0 && later.Unit != m.Unit {
		if len(later.Samples) > 0 {
			warning := record.Uncompared.At(nil, "omitted a round with a different unit; use the same unit in all rounds")
			later.Warnings = append(slices.Clip(later.Warnings), warning.About("round"))
		}
		later.Unit, later.Samples = m.Unit, nil
	}
	joined := later
	m.Samples = append(m.Samples, later.Samples...)
	joined.Samples = m.Samples
	// Why says why a round has no value. Once there are values, such a round is only counted.
	if cmp.Or(m.Why, later.Why) != "" && len(joined.Samples) > 0 {
		joined.Why = ""
		joined.LeftOut.Add("rounds without a value", 1)
	}
	joined.LeftOut = m.LeftOut.Plus(joined.LeftOut)
	joined.Warnings = joinWarnings(m.Warnings, later.Warnings)
	return joined
}

// Continued appends the measurement of later events to t. The caller ensures that t is Closed (none
// of its events still waits for a result), and Continued checks that later is. ok is false if the
// two cannot be combined, so that all events must be measured again together.
func (t Measurement) Continued(later Measurement) (_ Measurement, ok bool) {
	// Only the first part has warnings. Those of later would describe only some of the events.
	if first := later.Parts[0]; !later.Closed || len(first.Warnings) > 0 || first.Count > 0 && first.Unit != t.Parts[0].Unit {
		return t, false
	}
	for i, m := range t.Parts { // the joined parts replace those of later
		m.Samples, m.LeftOut = append(m.Samples, later.Parts[i].Samples...), m.LeftOut.Plus(later.Parts[i].LeftOut)
		later.Parts[i] = Summed(m)
	}
	return later, true
}

// joinWarnings adds the warnings of a later round to the earlier ones. It keeps only the first few
// of each kind and topic, so that a long loop does not bury a measure in warnings. The record of
// each round still has all of its own.
func joinWarnings(earlier, later []record.Warning) []record.Warning {
	const kept = 3
	all := slices.Clone(earlier)
	for _, warning := range later {
		differs := func(w record.Warning) bool { return w.Kind != warning.Kind || w.Topic != warning.Topic }
		switch alike := len(slices.DeleteFunc(slices.Clone(earlier), differs)); {
		case alike < kept:
			all = append(all, warning)
		case alike == kept: // this notice counts as alike too, so later rounds do not add it again
			all = append(all, warning.Kind.At(nil, "later rounds have similar warnings; see their steps").About(warning.Topic))
		}
	}
	return all
}

// Quantile returns the q-quantile of sorted values, by the nearest-rank method. For example, 0.95
// gives the 95th percentile. There must be at least one value.
func Quantile(sorted []record.Number, q float64) record.Number {
	return sorted[rank(q, len(sorted))-1]
}

// rank returns the position of a quantile among n values, from 1.
func rank(part float64, n int) int {
	const rounding = 1e-9 // 0.07 × 100 is a little more than 7
	return max(int(math.Ceil(part*float64(n)-rounding)), 1)
}

// summarize computes the statistics of samples. It works on the counts of distinct values, because
// a few weighted samples can stand for millions of values.
func summarize(samples []record.Sample) (out record.Summary) {
	if len(samples) == 0 {
		return out
	}
	counts := map[record.Number]int{}
	for _, s := range samples {
		counts[s.Value] += s.Weight()
	}
	sorted := slices.Sorted(maps.Keys(counts))
	lastRanks := make([]int, len(sorted))
	var sum record.Number
	for i, value := range sorted {
		// Never is infinite, so it comes last, and the sum so far has all finite values.
		if value == record.Never && out.Count > 0 {
			out.MeanSuccessful = sum / record.Number(out.Count)
		}
		sum += value * record.Number(counts[value])
		out.Count += counts[value]
		lastRanks[i] = out.Count
	}
	out.Missed = counts[record.Never]
	quantile := func(part float64) record.Number {
		i, _ := slices.BinarySearch(lastRanks, rank(part, out.Count))
		return sorted[i]
	}
	out.Mean, out.Min, out.Max = sum/record.Number(out.Count), quantile(0), quantile(1)
	out.P50, out.P95, out.P99 = quantile(0.5), quantile(0.95), quantile(0.99)
	return out
}

// Compare is like cmp.Compare, but ignores errors of rounding. For example, 99.9% equals 999 of
// 1,000.
func Compare(a, b record.Number) int {
	const rounding = 1e-12
	if math.Abs(float64(a-b)) < rounding*math.Abs(float64(a)) {
		return 0
	}
	return cmp.Compare(a, b)
}

// Statistics are the names of the figures of a summary.
var Statistics = []string{"mean", "min", "p50", "p95", "p99", "max"}

// Statistic returns the figure of a summary that has one of the names in Statistics.
func Statistic(s record.Summary, name string) record.Number {
	return []record.Number{s.Mean, s.Min, s.P50, s.P95, s.P99, s.Max}[slices.Index(Statistics, name)]
}
