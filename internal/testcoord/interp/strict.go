package interp

import (
	"slices"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/expect"
)

// Some warnings say that a check has proved less than it seems to, for example because a peer gave
// no value. A suite with the line "strict" turns these warnings into failures.

// applyStrict is the only place where the "strict" line changes a verdict. In a strict suite, the
// first warning with record.Warning.Strict set fails a check that has passed or was inconclusive.
// In other suites, such a warning fails nothing.
func (c *Coordinator) applyStrict(v record.Verdict) record.Verdict {
	i := slices.IndexFunc(v.Warnings, record.Warning.IsStrict)
	if !c.suite.Strict || i < 0 || v.Result != record.CheckPassed && v.Result != record.Inconclusive {
		return v
	}
	v.Result, v.Kind, v.Summary = record.CheckViolated, v.Warnings[i].Strict, v.Warnings[i].Text
	if v.Kind == record.StrictInconclusive {
		v.Result, v.Kind, v.Summary = record.Inconclusive, "", "inconclusive: "+v.Summary
	} else if v.Evidence == nil {
		v.Evidence = &record.Evidence{Peers: v.Warnings[i].Peers}
	}
	v.Warnings = slices.Concat(v.Warnings[:i], v.Warnings[i+1:])
	return v
}

// warnOrFail adds warnings to the current step. It returns an error if one of them fails a strict
// suite.
func (f *stepRunner) warnOrFail(warnings []record.Warning) error {
	if v := f.coord.applyStrict(record.Verdict{Result: record.CheckPassed, Warnings: warnings}); v.Result != record.CheckPassed {
		return f.applyVerdict(v)
	}
	f.warn(warnings)
	return nil
}

// warnOfMissingValues extends the warnings of a measure for the peers that gave no value. lacking has
// their samples, and asked lists all peers of the measure. A peer that is down or hit by a fault is
// excused. For each other one, it marks the warning that already names the peer as failing a strict
// suite, or else adds a new warning.
func (c *Coordinator) warnOfMissingValues(warnings []record.Warning, lacking []expect.Sample, asked []string) []record.Warning {
	unexcused := c.evaluator.UnexcusedMissing(lacking, asked)
	for i, warning := range warnings {
		listsPeer := phrase.In(warning.Peers)
		named := func(s expect.Sample) bool { return listsPeer(s.Peer) }
		if (warning.Kind == record.Silent || warning.Kind == record.Uncompared) && slices.ContainsFunc(unexcused, named) {
			warnings[i], unexcused = warning.FailsStrict(expect.NoValue), slices.DeleteFunc(unexcused, named)
		}
	}
	return append(warnings, expect.NoValueWarnings(unexcused)...)
}
