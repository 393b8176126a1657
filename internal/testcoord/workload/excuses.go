package workload

import (
	"fmt"
	"slices"

	"peerlab.example/peerlab/internal/record"
)

// An excuse never stands in for evidence. If a fault keeps a strict workload from seeing the final
// state, the workload is undecided. Inconclusive would not do: a search tolerates that, so the fault
// would hide each seed with a bug.
//
// Chaos does not cause this verdict, because a workload waits for the end of chaos before it gives up.

// excusedVerdict returns the verdict for evidence that is missing, perhaps because of an active fault.
func (h *history) excusedVerdict(format string, args ...any) record.Verdict {
	if h.Strict && !h.maelstromMode {
		return record.Undecided.Verdict(format, args...)
	}
	return inconclusive(nil, format, args...)
}

// requireFinalAnswers changes a complete verdict if no peer has answered the final writes or reads,
// and only a fault keeps that from being a failure. silent is as for checkRecovery.
func (h *history) requireFinalAnswers(found record.Verdict, silent []*operation) record.Verdict {
	violates := func(w record.Warning) bool { return w.IsStrict() && w.Strict != record.StrictInconclusive }
	failsAnyway := found.Result == record.CheckViolated || slices.ContainsFunc(found.Warnings, violates)
	answered := !h.unwritable && silent == nil
	if !h.Strict || h.maelstromMode || answered || failsAnyway {
		return found
	}
	// A suite cannot prevent the death of a peer whose disk it has corrupted.
	active := h.faults().Active().WithoutDeaths()
	i := slices.IndexFunc(active, fault.Severe)
	if i < 0 {
		return found
	}
	if found.Result == record.CheckPassed {
		found.Summary = Word(record.Undecided) + ": no peer served the final requests"
	}
	if h.unansweredRequest != nil && !slices.Contains(found.Details, h.errorOf(h.unansweredRequest)) {
		found.Details = append(found.Details, h.errorOf(h.unansweredRequest))
	}
	found.Result, found.Help = record.Undecided, fmt.Sprintf("end %q before the workload ends", active[i].Text)
	return found
}

// noteExcused adds a remark that names the peers which have answered none of some final requests,
// and which a fault excuses.
func (h *history) noteExcused(asked []*operation) {
	answered := map[string]bool{} // by peer
	for _, o := range asked {
		answered[o.Peer] = answered[o.Peer] || o.answered()
	}
	silent := slices.DeleteFunc(slices.Clone(h.Peers), func(peer string) bool {
		ok, wasAsked := answered[peer]
		return ok || !wasAsked
	})
	excused := h.describeExcused(silent)
	if remark := "no answer from " + excused; excused != "" && !slices.Contains(h.remarks, remark) {
		h.remarks = append(h.remarks, remark)
	}
}

// describeExcused names those of some peers that are running and that a fault excuses, or returns "".
func (h *history) describeExcused(peers []string) string {
	if len(peers) == 0 || h.maelstromMode {
		return ""
	}
	run := h.lab.Record()
	up := slices.DeleteFunc(slices.Clone(peers), func(peer string) bool { return !running(run, peer) })
	return record.DescribeExcused(up, h.explainer(h.faults().Active().WithoutDeaths()))
}
