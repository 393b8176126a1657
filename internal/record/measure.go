package record

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
)

// Measure is a duration or a rate that was measured at the peers of a suite.
type Measure struct {
	Name string `json:"name"`
	// Rate is set for a rate per second. Other values are durations in nanoseconds.
	Rate bool `json:"rate,omitempty"`
	// Samples of durations are sorted by To.
	Samples []Sample `json:"samples"`
	// Why is why there are no samples, if that is known.
	Why string  `json:"why,omitempty"`
	P50 float64 `json:"p50"`
	P95 float64 `json:"p95"`
	Max float64 `json:"max"`
}

// Sample is one measured value.
type Sample struct {
	Peer  string        `json:"peer"`
	From  time.Duration `json:"from_ns"`
	To    time.Duration `json:"to_ns"`
	Value float64       `json:"value"`
}

// Lasting returns the sample of a duration.
func Lasting(peer string, from, to time.Duration) Sample {
	return Sample{Peer: peer, From: from, To: to, Value: float64(to - from)}
}

// NewMeasure returns a measure with the percentiles of its samples.
func NewMeasure(name string, rate bool, samples []Sample) Measure {
	m := Measure{Name: name, Rate: rate, Samples: samples}
	m.P50, m.P95, m.Max = m.Quantile(0.5), m.Quantile(0.95), m.Quantile(1)
	return m
}

// Quantile returns a quantile of the samples by the nearest-rank method: 0.95 returns the 95th
// percentile. It returns 0 if there are no samples.
func (m Measure) Quantile(part float64) float64 {
	if len(m.Samples) == 0 {
		return 0
	}
	all := phrase.Each(m.Samples, func(s Sample) float64 { return s.Value })
	slices.Sort(all)
	rank := int(math.Ceil(part * float64(len(all))))
	return all[max(rank, 1)-1]
}

// Format formats a value of the measure for people.
func (m Measure) Format(value float64) string {
	if m.Rate {
		return phrase.PerSecond(value)
	}
	return phrase.Duration(time.Duration(value))
}

func (m Measure) String() string {
	if len(m.Samples) == 0 {
		return strings.TrimSuffix(m.Name+"  nothing was measured: "+m.Why, ": ")
	}
	return fmt.Sprintf("%s  p50 %s  p95 %s  max %s  of %d", m.Name, m.Format(m.P50), m.Format(m.P95), m.Format(m.Max), len(m.Samples))
}

// Waits returns the durations of all expectations that passed, grouped by the text of the step.
func (r *Run) Waits() []Measure {
	var names []string
	samples := map[string][]Sample{}
	for _, s := range r.Steps {
		if s.Kind != ExpectStep || s.Status != Passed {
			continue
		}
		if samples[s.Text] == nil {
			names = append(names, s.Text)
		}
		samples[s.Text] = append(samples[s.Text], Lasting("", s.Start, s.Start+s.Duration))
	}
	return phrase.Each(names, func(name string) Measure { return NewMeasure(name, false, samples[name]) })
}
