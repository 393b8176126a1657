package record

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/event"
)

// A run can pass without having tested much: if killed peers never lose unsynced data, or if hardly
// any request succeeds during faults. This file writes the line "not tested: …" that tells the user
// so.

// InjectedFaults returns the faults of a run, without the exits and respawns that its programs
// caused themselves.
func (r *Run) InjectedFaults() Faults {
	return slices.DeleteFunc(r.Until(r.Duration).Episodes(), func(e Episode) bool {
		return e.Kind == Death || e.Kind == Quit || e.Kind == event.Respawn
	})
}

// RequestCounts has a number of requests, and how many of them succeeded.
type RequestCounts struct {
	Requests int `json:"requests"`
	OK       int `json:"ok"`
	// Unservable counts those that failed while the only peer of the run was down.
	Unservable int `json:"unservable,omitempty"`
}

// RequestsDuringFaults counts the requests of workloads that overlapped an injected fault.
func (r *Run) RequestsDuringFaults() RequestCounts {
	faults := r.InjectedFaults()
	n := RequestsDuring(faults, r.Operations)
	if len(r.Peers) == 1 {
		outages := slices.DeleteFunc(faults, func(e Episode) bool { return e.Down == "" })
		whileDown := RequestsDuring(outages, r.Operations)
		n.Unservable = whileDown.Requests - whileDown.OK
	}
	return n
}

// RequestsDuring counts the requests of workloads that overlapped a fault. A request without an end
// counts as lasting forever, so one that a kill has cut off is included.
func RequestsDuring(faults Faults, operations []Operation) (n RequestCounts) {
	for _, o := range operations {
		overlaps := func(e Episode) bool { return e.During(o.Start, cmp.Or(o.End, e.To)) }
		if o.Workload == 0 || !slices.ContainsFunc(faults, overlaps) {
			continue
		}
		n.Requests++
		if o.Passed() || o.Rejected {
			n.OK++
		}
	}
	return n
}

// FaultsWithoutLoad returns the text of the first step with TimedFaults, such as chaos, if the run
// has workloads and no such step overlapped any of them. Otherwise, it returns "". It compares steps
// and not requests, so the result does not depend on which faults a seed picks.
func (r *Run) FaultsWithoutLoad() (text string) {
	var workloads []Step
	for _, s := range r.Steps {
		if s.Kind == WorkloadStep && s.Status != Skipped {
			workloads = append(workloads, s)
		}
	}
	if workloads == nil {
		return ""
	}
	injects := map[Place]bool{}
	for _, f := range r.TimedFaults {
		injects[Place{File: f.File, Line: f.Line}] = true
	}
	for _, s := range r.Steps {
		if !injects[Place{File: s.File, Line: s.Line}] {
			continue
		}
		overlaps := func(w Step) bool { return w.Start < s.Start+s.Duration && s.Start < w.Start+w.Duration }
		if slices.ContainsFunc(workloads, overlaps) {
			return ""
		}
		text = cmp.Or(text, s.Text)
	}
	return text
}

// fewSucceeded reports whether less than 30% of the requests succeeded. A store that serves at only
// one of three peers stays above that. Fewer than 20 requests are too few to tell.
func (n RequestCounts) fewSucceeded() bool {
	const enough, percent = 20, 30
	servable := n.Requests - n.Unservable
	return servable >= enough && 100*n.OK < percent*servable
}

// Untested returns the line that says what a passed run has not tested, or "". keptUnsynced and
// keptShared are the fields of Run. withoutLoad is the result of
// Run.FaultsWithoutLoad. Only a search passes succeeded, because a line may well fail in one run.
func Untested(
	keptUnsynced, keptShared bool, withoutLoad string,
	kills, succeeded EverTrue, duringFaults RequestCounts, txns TransactionCounts,
) string {
	var parts []string
	if keptUnsynced {
		parts = append(parts, `power loss (killed peers kept their unsynced data; see "needs power-cuts")`)
	}
	if keptShared {
		parts = append(parts, `power loss in a "share" (it keeps unsynced data; give a database a volume of its own)`)
	}
	if withoutLoad != "" {
		const hint = `they ran one after the other; end the first of the two lines with "&"`
		parts = append(parts, fmt.Sprintf("the workload during %q (%s)", withoutLoad, hint))
	}
	if spared := kills.never(); len(spared) > 0 {
		const hint = "they wait for commands at their peer; run the command at another peer"
		parts = append(parts, fmt.Sprintf("kills, stops and freezes during %q (%s)", spared[0], hint))
	}
	for _, line := range succeeded.never() {
		parts = append(parts, line+` (it never succeeded; run it without "?" to see why)`)
	}
	if n := duringFaults; n.fewSucceeded() {
		parts = append(parts, fmt.Sprintf("progress during faults (%d of %d requests succeeded)", n.OK, n.Requests))
	}
	if txns.Serial() {
		parts = append(parts, `isolation (no two transactions overlapped; raise "concurrency" and "rate", or add clients)`)
	}
	if parts == nil {
		return ""
	}
	return "not tested: " + strings.Join(parts, ", ")
}

// Untested returns the line that says what the run has not tested, or "".
func (r *Run) Untested() string {
	var duringFaults RequestCounts
	if slices.ContainsFunc(r.Operations, func(o Operation) bool { return o.Workload != 0 }) { // saves time in large labs
		duringFaults = r.RequestsDuringFaults()
	}
	return Untested(r.KeptUnsynced, r.KeptShared, r.FaultsWithoutLoad(), r.KillsMet(), nil, duringFaults, r.Transactions())
}
