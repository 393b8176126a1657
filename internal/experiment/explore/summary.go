package explore

import (
	"slices"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/measure"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/fault"
)

// Summary is what a study keeps of each run. A study runs a suite with many combinations of params,
// to compare its measures.
type Summary struct {
	Seed uint64 `json:"seed"`
	// Failure is the first failure, or "" if the run passed. BrokeOff is set if the failure made
	// the run skip steps other than checks, so that the measures cover only a part of the suite.
	Failure  string `json:"failure,omitempty"`
	BrokeOff bool   `json:"broke_off,omitempty"`
	// Mild replaces Failure if the churn was too mild to take any peer down. Such a run is a valid
	// baseline, unless all runs are like that.
	Mild string `json:"mild,omitempty"`
	// Measures and Waits have no samples and no warnings. Warnings has all warnings of the run.
	Measures []record.Measure `json:"measures,omitempty"`
	Waits    []record.Measure `json:"waits,omitempty"`
	Warnings []WarningSum     `json:"gaps,omitempty"`
}

// summaryOf returns the summary of a run. If the simulation aborted, r is nil or not over, and
// failure says why.
func summaryOf(seed uint64, r *record.Run, failure *Group, warnings []WarningSum) Summary {
	s := Summary{Seed: seed, Warnings: warnings}
	switch {
	case failure != nil && failure.Why == simulationAborted:
		s.Failure, s.BrokeOff = simulationAborted+": "+failure.Text, true
	case !r.OK() && !slices.ContainsFunc(r.Failures(), func(f record.Step) bool { return f.FailureKind != fault.MildChurn }):
		s.Mild = r.Failures()[0].Summary()
	case !r.OK():
		s.Failure, s.BrokeOff = r.Failures()[0].Summary(), brokeOff(r)
	}
	if r != nil {
		bare := func(m record.Measure) record.Measure {
			m.Samples, m.Warnings = nil, nil
			return m
		}
		s.Measures, s.Waits = phrase.Each(r.Measures, bare), phrase.Each(measure.Waits(r), bare)
	}
	return s
}

// brokeOff reports whether a failure made the run skip steps other than checks. A failure within a
// loop always counts, because it skips the later rounds, which the record does not list. So does a
// problem outside the steps, such as a crash.
func brokeOff(r *record.Run) bool {
	if len(r.Problems) > 0 || !r.Over {
		return true
	}
	first := slices.IndexFunc(r.Steps, func(s record.Step) bool { return s.Status == record.Failed && !s.OnlyInconclusive })
	return first >= 0 && slices.ContainsFunc(r.Steps[first:], func(s record.Step) bool {
		check := s.Kind == record.ExpectStep || s.Kind == record.SometimesStep || s.Result != ""
		return s.Status != record.Passed && (!check || s.Round != "")
	})
}

// SumWarnings returns the warnings of several runs, as in Totals.
func SumWarnings(runs []Summary) []WarningSum {
	var all Totals
	for _, s := range runs {
		all.add(Totals{Warnings: s.Warnings})
	}
	return all.Warnings
}
