package interp

import (
	"cmp"
	"sync"

	"peerlab.example/peerlab/internal/measure"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/expect"
)

// measureRounds holds the results of measure steps, by name. A step in a loop runs several times,
// and each result is called a round. The record of the run gets the first round at once, and all
// rounds together at the end. Writing all samples after each round would take quadratic time.
type measureRounds struct {
	mu    sync.Mutex
	all   map[string][]record.Measure // guarded by mu
	ended bool                        // guarded by mu; set after the last step of the suite
}

// addMeasure keeps what a step has measured.
func (c *Coordinator) addMeasure(m record.Measure) {
	// Add a warning if a lack of CPU may have distorted the values.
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

// end is called after the last step. Later rounds, from a cleanup block or the interactive prompt,
// go into the record at once.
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
