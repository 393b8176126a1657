package expect

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/testcoord/record"
)

// episode is a fault from its start to its end, at all peers that it affected.
type episode struct {
	record.Fault
	peers []string // nil if the rule names its peers
}

// FaultsBefore lists the faults up to a time, also those that had ended: the state of a program can
// go wrong long after the fault that caused it. Of too many, it leaves out those that ended first.
func FaultsBefore(run *record.Run, failed time.Duration) []string {
	h := run.Until(failed)
	all := append(episodes(h), outages(h)...)
	var out []string
	if more := len(all) - maxFaults; more > 0 {
		slices.SortStableFunc(all, func(a, b episode) int { return cmp.Compare(a.To, b.To) })
		all, out = all[more:], []string{command.Counted(more, "earlier fault") + ", and then:"}
	}
	slices.SortStableFunc(all, func(a, b episode) int { return cmp.Compare(a.From, b.From) })
	for _, e := range all {
		text := e.Rule
		if len(e.peers) > 0 && len(e.peers) < len(h.Peers) {
			text += " at " + list(slices.Sorted(slices.Values(e.peers)))
		}
		if e.Over {
			out = append(out, fmt.Sprintf("%s, from %s to %s", text, exactly(e.From), exactly(e.To)))
		} else {
			out = append(out, fmt.Sprintf("%s, since %s", text, exactly(e.From)))
		}
	}
	return out
}

// episodes joins equal rules that overlap in time, because each peer logs a fault by itself.
func episodes(h *record.History) (out []episode) {
	latest := map[string]int{} // indexes in out, by rule
	for _, f := range h.Faults {
		rule, err := network.ParseRule(f.Rule)
		if err == nil {
			rule.ID, rule.For = "", 0
			f.Rule = rule.String()
		}
		i, known := latest[f.Rule]
		if !known || f.From > out[i].To {
			i, latest[f.Rule], out = len(out), len(out), append(out, episode{Fault: f})
		}
		e := &out[i]
		e.To, e.Over = max(e.To, f.To), e.Over && f.Over
		if err == nil && len(rule.Groups) == 0 && !slices.Contains(e.peers, f.Peer) {
			e.peers = append(e.peers, f.Peer)
		}
	}
	return out
}

// outages returns the times from the end of a peer to its next start.
func outages(h *record.History) (out []episode) {
	ends := map[string]string{"kill": "kill ", "stop": "stop ", "died": "death of "}
	for _, peer := range h.Peers {
		lives := h.Lives[peer]
		for i, l := range lives {
			f := record.Fault{Rule: ends[l.End] + peer, From: l.To, To: h.End}
			if f.Over = i+1 < len(lives); f.Over {
				f.To = lives[i+1].From
			}
			if ends[l.End] != "" {
				out = append(out, episode{Fault: f})
			}
		}
	}
	return out
}
