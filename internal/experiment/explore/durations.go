package explore

import (
	"maps"
	"math"
	"slices"
	"strconv"
	"time"

	"peerlab.example/peerlab/internal/measure"
	"peerlab.example/peerlab/internal/record"
)

// Duration is a measure over many runs. It has percentiles, but no samples.
type Duration struct{ record.Measure }

// spread counts how often each value of a measure has occurred. Values are rounded, so that a million runs need
// little more room than a thousand.
type spread struct {
	Name   string         `json:"name"`
	Rate   bool           `json:"rate,omitempty"`
	Counts map[string]int `json:"counts"`
}

// digits is the precision of a spread. People see one digit less.
const digits = 4

// summary computes the percentiles by the nearest rank, as record.Measure does.
func (s *spread) summary() Duration {
	d, counts := Duration{Measure: record.Measure{Name: s.Name, Rate: s.Rate}}, map[float64]int{}
	if d.Unit = record.Nanoseconds; s.Rate {
		d.Unit = record.PerSecond
	}
	for text, n := range s.Counts {
		value, _ := strconv.ParseFloat(text, 64) // measure has formatted it
		counts[value] += n
		d.Count += n
	}
	values := slices.Sorted(maps.Keys(counts))
	quantile := func(part float64) record.Number {
		rank := int(math.Ceil(part * float64(d.Count)))
		for _, value := range values {
			if rank -= counts[value]; rank <= 0 {
				return record.Number(value)
			}
		}
		return 0
	}
	d.P50, d.P95, d.Max = quantile(0.5), quantile(0.95), quantile(1)
	return d
}

// measure adds the durations of a run. The lock is held.
func (e *explorer) measure(r *record.Run) {
	var all []record.Measure
	for _, m := range r.Measures {
		m.Name = "measure " + m.Name
		all = append(all, m)
	}
	all = append(all, measure.Waits(r)...)
	all = append(all, record.Measure{Name: "the whole run", Samples: []record.Sample{record.Lasting("", 0, lastStep(r))}})
	for _, m := range all {
		s := e.spreadOf(m.Name, m.Rate)
		for _, sample := range m.Samples {
			s.Counts[strconv.FormatFloat(float64(sample.Value), 'g', digits, 64)]++
		}
	}
}

// spreadOf returns the spread with a name, which may be new. The lock is held.
func (e *explorer) spreadOf(name string, rate bool) *spread {
	i := slices.IndexFunc(e.durations, func(s *spread) bool { return s.Name == name })
	if i < 0 {
		i = len(e.durations)
		e.durations = append(e.durations, &spread{Name: name, Rate: rate, Counts: map[string]int{}})
	}
	return e.durations[i]
}

// lastStep returns when the last step of a run ended. What follows depends on sim.Spec.Abrupt.
func lastStep(r *record.Run) (end time.Duration) {
	for _, s := range r.Steps {
		end = max(end, s.Start+s.Duration)
	}
	return end
}
