package interp

import (
	"cmp"
	"slices"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/crew"
	"peerlab.example/peerlab/internal/testcoord/expect"
)

// spareEvents makes sure that the limits of the record take no events from some measures.
func (c *Coordinator) spareEvents(measures []*expect.Measure) {
	for _, m := range measures {
		if !m.Step && m.Whole == nil {
			c.spared.Store(m.Name, c.Spare(m.Uses, m.UsesTraced()))
		}
	}
}

// measureEvents returns the parts of a measure of events so far, and the number of events that it may lack.
func (c *Coordinator) measureEvents(m *expect.Measure) (parts []record.Measure, lost uint64) {
	run := c.RecordToJudge()
	if spared, ok := c.spared.Load(m.Name); ok {
		var more []record.Event
		if more, lost = spared.(*crew.Spared).Events(); len(more) > 0 { //nolint:forcetypeassert // see spareEvents
			run.Events = slices.Concat(run.Events, more)
		}
	}
	if m.UsesLog() {
		lost += run.LeftOut[crew.LeftOutLines]
	}
	parts = c.withOverload(m.Take(run, c.began)...)
	if lost > 0 {
		const text = "%d events did not reach the record, and the measure may lack some of them"
		parts[0].Gaps = append(parts[0].Gaps, record.Incomplete.At(nil, text, lost))
	}
	return parts, lost
}

// measureSoFar returns a measure as it is now. A part also has the gaps of the whole.
func (c *Coordinator) measureSoFar(m *expect.Measure) (got record.Measure, lost uint64) {
	if m.Step {
		return c.rounds.joined(m.Name), 0
	}
	parts, lost := c.measureEvents(cmp.Or(m.Whole, m))
	got = findMeasure(parts, m.Name)
	got.Gaps = parts[0].Gaps
	return got, lost
}

// findMeasure returns an empty measure if none has the name.
func findMeasure(all []record.Measure, name string) record.Measure {
	if i := slices.IndexFunc(all, func(m record.Measure) bool { return m.Name == name }); i >= 0 {
		return all[i]
	}
	return record.Measure{Name: name}
}

// takeMeasure records a measure at the end of the steps.
func (c *Coordinator) takeMeasure(m *expect.Measure) {
	switch {
	case m.Step:
		c.rounds.complete(m, c.opt.Book)
	case m.Whole == nil:
		parts, _ := c.measureEvents(m)
		for _, part := range parts {
			c.opt.Book.Write(record.Change{Measure: &part})
		}
	}
}
