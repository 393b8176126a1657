package explore

import (
	"cmp"
	"slices"
	"time"

	"peerlab.example/peerlab/internal/measure"
	"peerlab.example/peerlab/internal/record"
)

// This file pools numbers over all runs of a search that passed: the values of the suite's
// "measure" lines, and the waiting times, which are how long each expectation took to become true.
// "The lock" is explorer.mu.

// Duration is a measure or a waiting time over many runs. It has a summary, but no samples.
type Duration struct {
	record.Measure
	// Without is the number of runs in which it had no value.
	Without int
}

// ShortestWait is the least time that an expectation must have waited in some run to be worth showing.
const ShortestWait = record.Number(time.Millisecond)

// pooledValues has the values of a measure or a waiting time from all runs.
type pooledValues struct {
	Name string `json:"name"`
	record.Display
	// Unit is empty for waiting times. Result files of older releases have no Unit, and set Rate
	// for values per second.
	Unit    record.Unit   `json:"unit,omitempty"`
	Rate    bool          `json:"rate,omitempty"`
	Counts  measure.Tally `json:"counts"`
	Without int           `json:"without,omitempty"`
}

// duration returns the summary. ok is false for a waiting time that is too short to show.
func (p *pooledValues) duration() (d Duration, ok bool) {
	d = Duration{record.Measure{Name: p.Name, Unit: cmp.Or(p.Unit, record.Nanoseconds), Summary: p.Counts.Summary()}, p.Without}
	d.Display = p.Display
	return d, p.Unit != "" || d.Max >= ShortestWait
}

// measure adds the measures and the waiting times of a run. The lock is held.
func (e *explorer) measure(r *record.Run) {
	for _, m := range r.Measures {
		one := &pooledValues{Name: "measure " + m.Name, Display: m.Display, Unit: cmp.Or(m.Unit, record.Unitless), Counts: measure.TallyOf(m)}
		if m.Count == 0 {
			one.Without = 1
		}
		e.addPooled(one)
	}
	whole := measure.New("the whole run", record.Nanoseconds, []record.Sample{record.DurationSample("", 0, lastStep(r))})
	for _, m := range append(waitsByLine(r), whole) {
		e.addPooled(&pooledValues{Name: m.Name, Counts: measure.TallyOf(m)})
	}
}

// addPooled adds the values of a run or a shard. The lock is held.
func (e *explorer) addPooled(p *pooledValues) {
	i := slices.IndexFunc(e.durations, func(known *pooledValues) bool { return known.Name == p.Name })
	if i < 0 {
		i = len(e.durations)
		e.durations = append(e.durations, &pooledValues{Name: p.Name, Counts: measure.Tally{}})
	}
	all := e.durations[i]
	if len(all.Counts) == 0 { // some measures take their unit from their values
		all.Unit, all.Display = p.Unit, p.Display
	}
	if p.Rate {
		all.Unit = record.PerSecond
	}
	all.Counts.Merge(p.Counts)
	all.Without += p.Without
}

// lastStep returns when the last step of a run ended. The time after that is not comparable,
// because some runs shut their peers down gracefully and others just kill them.
func lastStep(r *record.Run) (end time.Duration) {
	for _, s := range r.Steps {
		end = max(end, s.Start+s.Duration)
	}
	return end
}
