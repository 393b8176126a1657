package fault

import (
	"fmt"

	"peerlab.example/peerlab/internal/chaos"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
)

// StepResult describes the effect of a step's faults. A step whose faults had no effect has tested
// nothing, so it must not pass: it gets an inconclusive verdict that says why.
type StepResult struct {
	// Faults are the faults that a chaos step, a churn step or a "faults" block has begun.
	Faults []record.TimedFault
	// Style is set for a chaos step.
	Style *chaos.Style
	// Details are lines for the report of the step.
	Details []string
	// Warnings name the faults of a "faults" block that did not happen, unless Verdict names them.
	Warnings []record.Warning
	// Verdict is nil unless the step fails, because it has done less than its line says. It takes precedence
	// over an error.
	Verdict *record.Verdict
	// Reached is set for a disk fault that is a step of its own. It takes effect only when later
	// steps cause syncs. Reached returns the peers at which it has hit a sync so far.
	Reached func() []string
}

// stallNeeds explains why a stall may pause nothing.
const stallNeeds = "a stall takes effect only at a lock or file write, so run a workload during the stall; " +
	`an unmodified program also stalls before a send, which a "faults" block allows with "sending"`

// inconclusive returns the verdict for faults that had no effect.
func inconclusive(format string, args ...any) *record.Verdict {
	return new(record.Inconclusive.Verdict(format, args...))
}

// skippedVerdict returns the verdict for a "faults" block that has skipped faults. reasons has a
// line for each of them.
func skippedVerdict(result record.Result, reasons []string) *record.Verdict {
	const shown = 8
	return &record.Verdict{Result: result, Summary: reasons[0], Details: phrase.FirstLines(reasons[1:], shown)}
}

// result evaluates the step after all its faults have ended. interrupted is set if the step was
// cancelled.
func (p *faultStep) result(err error, interrupted bool) StepResult {
	// blockingLimit is the text of a limit "keeping RULE" that has rejected every fault that it was
	// asked about, or "".
	blockingLimit := p.neverKept(p.Limits)
	out := StepResult{Faults: p.faults, Style: p.style}
	for _, why := range p.skipped {
		out.Warnings = append(out.Warnings, record.Warning{Kind: record.Unapplied, Text: why})
	}
	switch {
	// Undecided means that the step could not run as written. Inconclusive, below, means that it
	// ran, but its faults did not all happen.
	case len(p.overLimit) > 0 && (err == nil || interrupted):
		out.Verdict = skippedVerdict(record.Undecided, p.overLimit)
	case err != nil: // the error is the result
	case len(p.late) > 0: // faults still waited for busy peers when the step ended
		out.Verdict = skippedVerdict(record.Inconclusive, p.late)
	case (p.mustInject || p.refused > 0) && !p.reached.Load(): // faults were expected, but none had an effect
		out.Verdict = p.noFaultVerdict()
	case len(p.skipped) > 0 && !p.reached.Load():
		out.Warnings, out.Verdict = nil, skippedVerdict(record.Inconclusive, p.skipped)
	case blockingLimit != "":
		out.Verdict = inconclusive("no peer could be taken down because of %s", blockingLimit)
	case p.churn != nil:
		p.churn.compareWithSchedule(&out)
	case p.refused > 0:
		prevented := phrase.Counted(p.refused, "fault")
		out.Details = []string{fmt.Sprintf("limits prevented %s, most recently because of %s", prevented, p.refusal)}
	}
	return out
}

// noFaultVerdict returns the verdict for a step in which no fault had an effect.
func (p *faultStep) noFaultVerdict() *record.Verdict {
	peers := "its peers"
	switch {
	case p.refused > 0:
		return inconclusive("no fault was injected, because of %s", p.refusal)
	case p.churn != nil:
		return p.churn.noDepartureVerdict()
	case p.stalled:
		return inconclusive("no fault was injected: stalls paused no goroutine; %s", stallNeeds)
	case p.unconnected:
		return inconclusive("no fault was injected: resets found no connection; %s", resetNeeds)
	case p.awaitedSync:
		return inconclusive("no fault was injected: failing or slow disks got no sync; %s", SyncNeeds)
	case p.foundNoData:
		return inconclusive("no fault was injected: there was no data to corrupt; %s", corruptNeeds)
	case p.named:
		peers = `the peers after "at"`
	}
	return inconclusive(`no fault was injected: %s were down or running commands, or the "when" trigger never fired`, peers)
}

// stallResult evaluates a stall that is a step of its own. sites says where each peer has paused.
func stallResult(peers []string, sites map[string]string) (out StepResult) {
	var idle []string
	for _, name := range peers {
		if site, ok := sites[name]; ok {
			out.Details = append(out.Details, name+" pauses in "+site)
		} else {
			idle = append(idle, name)
		}
	}
	if len(idle) > 0 {
		out.Verdict = inconclusive("the stall paused no goroutine of %s; %s", phrase.List(idle), stallNeeds)
	}
	return out
}
