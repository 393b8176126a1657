package workload

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
)

// failedBeforeFaults reports whether the first server error came before the first fault. Later ones
// are tolerated, because a correct pool can fail long after a fault.
func (r *mixRun) failedBeforeFaults() bool {
	if r.serverError == nil {
		return false
	}
	at := r.serverError.returnedAt
	if !r.Simulated {
		at += time.Second // a real fault can take effect before it is recorded
	}
	run := r.lab.Record()
	stopping := func(l record.Life) bool { return 0 < l.Stopping && l.Stopping <= at }
	injected := func(f fault) bool { return f.From <= at }
	return !slices.ContainsFunc(run.Lives, stopping) && !slices.ContainsFunc(run.InjectedFaults(), injected)
}

func (r *mixRun) serverErrorVerdict() record.Verdict {
	q := r.serverError
	return r.withCase(serverError.Verdict("%q got status %d before any fault", q.Line, q.Status), q)
}

// failedCheckVerdict returns the verdict for a check that still fails after the recovery time.
func (r *mixRun) failedCheckVerdict(q *mixRequest) record.Verdict {
	v := noAnswer.Verdict("%q keeps failing: %s", q.Line, phrase.Shorten(q.Err))
	if q.Passed() {
		v = wrongState.Verdict("the answer to %q is wrong: %s", q.Line, q.wrong)
	}
	active := r.faults().Active().WithoutDeaths()
	severe := slices.IndexFunc(active, fault.Severe)
	switch {
	case q.answered() && r.hasGap(q.line):
		v = r.failingGapVerdict(q.line)
		v.Details = nil // the case shows the error
	case severe >= 0 && (q.answered() || !slices.Contains(r.mustAnswer(), q.Peer)):
		v.Result, v.Kind = record.Undecided, ""
		v.Help = fmt.Sprintf("end %q before the workload ends", active[severe].Text)
	}
	v = r.withCase(v, q)
	created := slices.IndexFunc(q.of.requests, (*mixRequest).Passed)
	if v.Result == record.CheckViolated && created >= 0 && r.findsNothing(q) {
		v.Evidence.Loss = &record.Loss{From: q.of.requests[created].Start, To: q.missingSince}
	}
	return v
}

// unservedVerdict returns the verdict for a peer that has not served its series.
func (r *mixRun) unservedVerdict() record.Verdict {
	if q := r.unserved; q.Rejected && !r.coverage[q.line].passed {
		return r.failingGapVerdict(q.line)
	}
	return *r.recoveryFailure
}

// failingGapVerdict returns the verdict for a line that has never worked, and has to work after the
// faults. That may be a typo, or a service that an early fault has broken for good. So a search must
// not tolerate it.
func (r *mixRun) failingGapVerdict(l *MixLine) record.Verdict {
	v := r.gapVerdict(l)
	v.Result = record.Undecided
	return v
}

// withCase adds the case of a failed request to a verdict: its requests, and the faults among them.
func (r *mixRun) withCase(v record.Verdict, failed *mixRequest) record.Verdict {
	const mostFaults = 6
	ops := phrase.Each(failed.of.requests, func(q *mixRequest) *operation { return q.operation })
	if failed.line.Check != nil {
		ops = append(ops, failed.operation)
	}
	lines := phrase.Each(ops, func(o *operation) traceLine { return traceLine{o.Start, o.String()} })
	faults := r.lab.Record().Until(failed.returnedAt).ShownEpisodes()
	for i, f := range slices.DeleteFunc(faults, func(f fault) bool { return f.To < ops[0].Start }) {
		if i == mostFaults {
			lines = append(lines, traceLine{f.From, "… more faults"})
			break
		}
		lines = append(lines, traceLine{f.From, "fault: " + f.String()})
	}
	slices.SortStableFunc(lines, func(a, b traceLine) int { return cmp.Compare(a.at, b.at) })
	v.Details = append(v.Details, fmt.Sprintf("case    %s, at the line: %s", failed.of.vars[CaseKey], failed.line.Text))
	for _, l := range lines {
		v.Details = append(v.Details, "case    "+l.text)
	}
	v.At, v.Evidence = failed.returnedAt, evidence(ops...)
	return v
}
