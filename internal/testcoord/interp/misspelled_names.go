package interp

import (
	"slices"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/expect"
	"peerlab.example/peerlab/internal/testcoord/program"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// reportUnmatchedTests looks for lines that test events by a name that never occurred in the run,
// such as a misspelled field. A line that forbids such an event would pass without checking
// anything. So the line is inconclusive if the name is probably a typo, and the run is complete,
// has lost no events and has not failed. Otherwise, it gets a warning.
func (c *Coordinator) reportUnmatchedTests(complete bool) {
	run := c.RecordForChecks()
	for _, note := range c.suite.Mentions.Notes(run.Events) {
		c.opt.Book.Write(record.Change{Warning: &record.Warning{Kind: record.Uncompared, Text: note}})
	}
	decides := complete && c.Missed() == 0 && len(run.Failures()) == 0
	kind := c.suite.Program.Kind
	for _, d := range c.suite.Mentions.SuspectNames(run.Events, kind == program.Server || kind == program.Node) {
		switch s, inFile := c.suite.StepAt(d.Source); {
		case inFile && s.Action != nil && !ranIn(s, run): // the step was skipped
		case inFile && d.Likely && decides && s.Kind != record.SometimesStep:
			c.failSpelling(s, d)
		default:
			warning := record.Uncompared.At(nil, "%s: %s; %s", d.Text(), d.Why, d.Help).About(d.Name)
			c.opt.Book.Write(record.Change{Warning: &warning})
		}
	}
}

// failSpelling records a line as inconclusive. That fails a single run, but a search over many
// seeds fails only if it happens in all of them.
func (c *Coordinator) failSpelling(s *suite.Step, d expect.SuspectName) {
	v := record.InconclusiveVerdict(d.Why)
	v.Help, v.Details = d.Help, []string{"in the line: " + s.Text}
	line := record.Invariant{Name: "spelling", Place: s.Place, Text: "spelling of " + d.Name, Start: c.Now()}
	c.recordInvariant(line, v, checkTopic{}, false)
}

// ranIn reports whether a run has not skipped the step.
func ranIn(s *suite.Step, run *record.Run) bool {
	return slices.ContainsFunc(run.Steps, func(r record.Step) bool {
		return r.File == s.File && r.Line == s.Line && r.Status != record.Skipped
	})
}
