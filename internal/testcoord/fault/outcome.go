package fault

import (
	"fmt"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
)

// Outcome is what the faults of a step have achieved.
type Outcome struct {
	// Faults are those that Play has begun.
	Faults []record.TimedFault
	// Details are lines for the report of the step.
	Details []string
	// Gaps are the faults of a List that did not happen, unless Verdict names them.
	Gaps []record.Warning
	// Verdict is nil unless the step fails, because it has done less than its line says. It takes precedence
	// over an error.
	Verdict *record.Verdict
	// Reached is set for a fault of the suite that only later steps can put to the test. It returns the peers at
	// which the fault has hit a sync so far.
	Reached func() []string
}

// stallNeeds explains why a stall may pause nothing.
const stallNeeds = "a stall takes effect only at a lock or file write, so run a workload during the stall"

// empty returns the verdict on faults that have put nothing to the test.
func empty(format string, args ...any) *record.Verdict {
	return new(record.Inconclusive.Verdict(format, args...))
}

// leftOut returns the verdict on a List that has left out faults for some reasons.
func leftOut(result record.Result, reasons []string) *record.Verdict {
	const shown = 8
	return &record.Verdict{Result: result, Summary: reasons[0], Details: phrase.FirstLines(reasons[1:], shown)}
}

// outcome judges a play that is over. interrupted is set if the step was ended from outside.
func (p *play) outcome(err error, interrupted bool) Outcome {
	out, neverKept := Outcome{Faults: p.faults}, p.neverKept(p.Limits)
	for _, why := range p.skipped {
		out.Gaps = append(out.Gaps, record.Warning{Kind: record.Unapplied, Text: why})
	}
	switch {
	case len(p.beyond) > 0 && (err == nil || interrupted):
		out.Verdict = leftOut(record.Undecided, p.beyond)
	case err != nil:
	case len(p.late) > 0:
		out.Verdict = leftOut(record.Inconclusive, p.late)
	case (p.wanted || p.refused > 0) && !p.reached.Load():
		out.Verdict = p.missed()
	case len(p.skipped) > 0 && !p.reached.Load():
		out.Gaps, out.Verdict = nil, leftOut(record.Inconclusive, p.skipped)
	case neverKept != "":
		out.Verdict = empty("no peer could be taken down because of %s", neverKept)
	case p.churn != nil:
		p.churn.judge(&out)
	case p.refused > 0:
		prevented := phrase.Counted(p.refused, "fault")
		out.Details = []string{fmt.Sprintf("limits prevented %s, most recently because of %s", prevented, p.refusal)}
	}
	return out
}

// missed returns the verdict on a play in which no fault has reached anything.
func (p *play) missed() *record.Verdict {
	peers := "its peers"
	switch {
	case p.refused > 0:
		return empty("no fault was injected, because of %s", p.refusal)
	case p.churn != nil:
		return p.churn.missed()
	case p.stalled:
		return empty("no fault was injected: stalls paused no goroutine; %s", stallNeeds)
	case p.unconnected:
		return empty("no fault was injected: resets found no connection; %s", resetNeeds)
	case p.awaitedSync:
		return empty("no fault was injected: failing or slow disks got no sync; %s", SyncNeeds)
	case p.foundNoData:
		return empty("no fault was injected: there was no data to corrupt; %s", corruptNeeds)
	case p.named:
		peers = `the peers after "at"`
	}
	return empty(`no fault was injected: %s were down or running commands, or the "when" trigger never fired`, peers)
}

// stallOutcome judges a stall of the suite. sites says where its peers have paused.
func stallOutcome(peers []string, sites map[string]string) (out Outcome) {
	var idle []string
	for _, name := range peers {
		if site, ok := sites[name]; ok {
			out.Details = append(out.Details, name+" pauses in "+site)
		} else {
			idle = append(idle, name)
		}
	}
	if len(idle) > 0 {
		out.Verdict = empty("the stall paused no goroutine of %s; %s", phrase.List(idle), stallNeeds)
	}
	return out
}
