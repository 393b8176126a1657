package interp

import (
	"cmp"
	"sync"

	"peerlab.example/peerlab/internal/measure"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/expect"
)

// measureRounds holds the results of measure steps, by name. The record gets the first round at once, and the others
// at the end. To write all samples after each round would cost the square of their number.
type measureRounds struct {
	mu    sync.Mutex
	all   map[string][]record.Measure // guarded by mu
	ended bool                        // guarded by mu; later rounds come from a cleanup or a prompt
}

// addMeasure keeps what a step has measured.
func (c *Coordinator) addMeasure(m record.Measure) {
	m = c.withOverload(m)[0]
	r := &c.rounds
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.all == nil {
		r.all = map[string][]record.Measure{}
	}
	r.all[m.Name] = append(r.all[m.Name], m)
	if r.ended || len(r.all[m.Name]) == 1 {
		c.opt.Book.Write(record.Change{Measure: new(measure.Joined(r.all[m.Name]...))})
	}
}

// joined returns all rounds of a measure so far.
func (r *measureRounds) joined(name string) record.Measure {
	r.mu.Lock()
	defer r.mu.Unlock()
	return measure.Joined(r.all[name]...)
}

// end makes later rounds go into the record at once.
func (r *measureRounds) end() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.ended = true
}

// complete writes all rounds of a measure to the record.
func (r *measureRounds) complete(m *expect.Measure, book *record.Book) {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch all := r.all[m.Name]; {
	case len(all) == 0:
		empty := record.Measure{Name: m.Name, Unit: cmp.Or(m.Unit, record.Unitless), Why: "the measure step did not finish"}
		book.Write(record.Change{Measure: new(measure.Summed(empty))})
	case len(all) > 1:
		book.Write(record.Change{Measure: new(measure.Joined(all...))})
	}
}
