package workload

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/testcoord/record"
)

// fault is a fault of a run, of any kind. It lasts until the end of the run unless Over is set.
type fault struct {
	record.Fault
	// down is set if Peer did not run.
	down bool
	// timed is set if the fault will end by itself.
	timed bool
	// blocks is set if the fault keeps a running peer from getting or storing any value.
	blocks bool
}

// faultsOf returns the faults of a run so far, in the order of their starts. A fault that several
// peers have at the same time appears once.
func faultsOf(run *record.Run) []fault {
	h := run.Until(run.Duration)
	var out []fault
	latest := map[string]int{} // in out, by rule
	for _, f := range h.Faults {
		one := fault{Fault: f, blocks: !strings.HasPrefix(f.Rule, "clock ")}
		if rule, err := network.ParseRule(f.Rule); err == nil {
			one.timed = rule.For > 0 && h.End < f.From+rule.For+time.Second // a frozen peer never reports the end
			one.blocks = rule.Kind == network.Partition || rule.Kind == network.Loss && rule.Percent == 100
			rule.ID, rule.For = "", 0 // a restarted peer gets the rule for the remaining time
			one.Rule = rule.String()
		}
		if i, ok := latest[one.Rule]; ok && one.From <= out[i].To {
			out[i].To, out[i].Over = max(out[i].To, one.To), out[i].Over && one.Over
			out[i].timed = out[i].timed || one.timed
			continue
		}
		latest[one.Rule], out = len(out), append(out, one)
	}
	for _, peer := range h.Peers {
		for i, l := range h.Lives[peer] {
			f := record.Fault{Peer: peer, Rule: l.End + " " + peer, From: l.To, To: h.End}
			if l.End == "died" {
				f.Rule = "death of " + peer
			}
			if next := h.Lives[peer][i+1:]; len(next) > 0 {
				f.To, f.Over = next[0].From, next[0].State != record.Starting
			}
			if l.Ended() {
				out = append(out, fault{Fault: f, down: true})
			}
		}
	}
	slices.SortStableFunc(out, func(a, b fault) int { return cmp.Compare(a.From, b.From) })
	return out
}

func (f fault) during(from, to time.Duration) bool { return f.From <= to && from <= f.To }

func (f fault) String() string {
	if !f.Over {
		return f.Rule + ", which has not ended"
	}
	return f.Rule + ", until " + at(f.To)
}

// Basis says how many operations the verdict rests on, and how many of them ran during the faults of a
// run.
func (r *Result) Basis(run *record.Run) string {
	faults := faultsOf(run)
	var answered, others struct{ all, faulty int }
	for _, o := range r.ops {
		n := &others
		if o.Outcome == OK {
			n = &answered
		}
		n.all++
		if slices.ContainsFunc(faults, func(f fault) bool { return f.during(o.Start, o.End) }) {
			n.faulty++
		}
	}
	text := fmt.Sprintf("rests on %s, %d during faults", command.Counted(answered.all, "operation"), answered.faulty)
	if others.all > 0 {
		text += fmt.Sprintf("; %d more did not succeed, %d during faults", others.all, others.faulty)
	}
	return text
}
