package measure

import (
	"strconv"

	"peerlab.example/peerlab/internal/record"
)

// Tally counts how often each value has occurred. Values are rounded, so that a million runs need little
// more room than a thousand. The keys are the values as text, because JSON has no other keys.
type Tally map[string]int

// TallyOf counts the values of a measure. It rounds them, but keeps at least one digit more than
// reports show of a duration or a percentage.
func TallyOf(m record.Measure) Tally {
	t, digits := Tally{}, 6
	if m.Unit == record.Nanoseconds {
		digits = 4
	}
	for _, s := range m.Samples {
		t[strconv.FormatFloat(float64(s.Value), 'g', digits, 64)] += s.Weight()
	}
	return t
}

// Merge adds the counts of another tally.
func (t Tally) Merge(other Tally) {
	for value, n := range other {
		t[value] += n
	}
}

// Summary returns the statistics of the rounded values.
func (t Tally) Summary() record.Summary {
	var samples []record.Sample
	for text, n := range t {
		value, _ := strconv.ParseFloat(text, 64) // TallyOf has formatted it
		samples = append(samples, record.Sample{Value: record.Number(value), Times: n})
	}
	return summarize(samples)
}
