package measure

import (
	"sort"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
)

// With real processes, a machine that lacks CPU makes everything seem slow. This file finds the
// periods of overload from Linux's counter of CPU pressure, and warns about measurements that they
// distort.

const (
	// waitingFraction is the part of the time between two readings for which processes must have
	// waited for a CPU, so that the machine counts as overloaded.
	waitingFraction = 0.5
	// periodFraction is the part of a period that overload must cover to distort it.
	periodFraction = 0.25
	// valuesFraction is the part of a measure's values that must be distorted for a warning. It is
	// enough to change the p95.
	valuesFraction = 0.05
	// shortestOverload is the least overload that distorts a run. A start or a restart of a few peers takes less.
	shortestOverload = time.Second
)

// Overload finds the times at which the machine lacked CPU. It is not safe for concurrent use.
type Overload struct {
	at, waited time.Duration // the latest reading
	read       bool
	spans      []overloadSpan
}

// overloadSpan is a time without enough CPU. before is the length of all earlier spans.
type overloadSpan struct{ from, to, before time.Duration }

// Take takes the next reading of a counter: how long some process has waited for a CPU so far.
func (o *Overload) Take(at, waited time.Duration) {
	if o.read && at <= o.at {
		return
	}
	if o.read && float64(waited-o.waited) >= waitingFraction*float64(at-o.at) {
		if last := len(o.spans) - 1; last >= 0 && o.spans[last].to == o.at {
			o.spans[last].to = at
		} else {
			o.spans = append(o.spans, overloadSpan{o.at, at, o.until(o.at)})
		}
	}
	o.at, o.waited, o.read = at, waited, true
}

// until returns for how long the machine lacked CPU before a time.
func (o *Overload) until(t time.Duration) time.Duration {
	n := sort.Search(len(o.spans), func(i int) bool { return o.spans[i].from >= t })
	if n == 0 {
		return 0
	}
	last := o.spans[n-1]
	return last.before + min(t, last.to) - last.from
}

func (o *Overload) distorts(from, to time.Duration) bool {
	// Give a period without a length one nanosecond, so that it can be distorted too.
	from = min(from, to-1)
	return float64(o.until(to)-o.until(from)) >= periodFraction*float64(to-from)
}

// OfTime reports whether a measure has durations or rates.
func OfTime(m record.Measure) bool { return m.Unit == record.Nanoseconds || m.Unit == record.PerSecond }

// Warnings returns a warning if the lack of CPU has distorted a measure of time.
func (o *Overload) Warnings(m record.Measure) []record.Warning {
	if !OfTime(m) {
		return nil
	}
	distorted := 0
	for _, s := range m.Samples {
		// A duration that a program has reported has only its end time. Work out when it began.
		if s.From == s.To && m.Unit == record.Nanoseconds && s.Value != record.Never {
			s.From -= time.Duration(s.Value)
		}
		if o.distorts(s.From, s.To) {
			distorted += s.Weight()
		}
	}
	if distorted == 0 || float64(distorted) < valuesFraction*float64(m.Count) {
		return nil
	}
	const text = "the CPU was overloaded while measuring %d of %s, so those values are unreliable; use fewer peers, or --fast"
	return []record.Warning{record.Overloaded.At(nil, text, distorted, phrase.Counted(m.Count, "value"))}
}

// RunWarning returns the warning of a run between two times, or nil. With force, any lack of CPU is enough.
func (o *Overload) RunWarning(from, to time.Duration, force bool) *record.Warning {
	lack := o.until(to) - o.until(from)
	if !force && (lack < shortestOverload || !o.distorts(from, to)) {
		return nil
	}
	const text = "the CPU was overloaded for %s of %s, so timings are unreliable; use fewer peers, more cores, or --fast"
	return new(record.Overloaded.At(nil, text, phrase.Duration(lack), phrase.Duration(to-from)))
}
