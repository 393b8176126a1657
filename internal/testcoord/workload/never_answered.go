package workload

import (
	"slices"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
)

// NeverAnswered is the topic of the warning about nodes at which every request has timed out.
const NeverAnswered = "never-answered"

// warnOfNodesThatNeverAnswer applies to the command "maelstrom", which must pass such nodes because
// Maelstrom does. An error counts as an answer, since a follower may reject all requests.
func (h *history) warnOfNodesThatNeverAnswer() {
	if !h.maelstromMode || h.Serving == "any" {
		return
	}
	answered, timedOut := map[string]bool{}, map[string][]record.Operation{}
	for _, o := range h.ops {
		if o.TimedOut {
			request := o.Operation
			request.End = o.returnedAt // without an end, it would overlap all later faults
			timedOut[o.Peer] = append(timedOut[o.Peer], request)
		} else {
			answered[o.Peer] = true
		}
	}
	nodes := slices.DeleteFunc(slices.Clone(h.Peers), func(node string) bool {
		return answered[node] || !h.anyOutsideFaults(timedOut[node])
	})
	if len(nodes) > 0 {
		const text = "%s never answered: each request timed out; a node that cannot serve should reply with an error"
		h.warnings = append(h.warnings, record.Silent.At(nodes, text, phrase.Ranges(nodes)).About(NeverAnswered))
	}
}

// anyOutsideFaults reports whether one of the requests overlapped no severe fault.
func (h *history) anyOutsideFaults(requests []record.Operation) bool {
	severe := slices.DeleteFunc(h.lab.Record().InjectedFaults(), func(f fault) bool { return !f.Severe() })
	return record.RequestsDuring(severe, requests).Requests < len(requests)
}
