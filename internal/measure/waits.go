package measure

import "peerlab.example/peerlab/internal/record"

// Waits measures how long the "expect" and "retry" steps of a run waited until they passed. Steps
// with the same text form one measure.
func Waits(r *record.Run) []record.Measure {
	var names []string
	samples := map[string][]record.Sample{}
	for _, s := range r.Steps {
		if s.Kind != record.ExpectStep && s.Kind != record.RetryStep || s.Status != record.Passed {
			continue
		}
		if samples[s.Text] == nil {
			names = append(names, s.Text)
		}
		samples[s.Text] = append(samples[s.Text], record.DurationSample("", s.Start, s.Start+s.Duration))
	}
	var all []record.Measure
	for _, name := range names {
		all = append(all, New(name, record.Nanoseconds, samples[name]))
	}
	return all
}
