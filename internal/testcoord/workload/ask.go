package workload

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
)

// This file sends the last commands of checks that are no workloads, with the patience of a workload.

func usualHistory(lab Lab, peers []string) *history {
	usual, _ := New(Register) // it knows this name
	return &history{Job: Job{Settings: *usual, Peers: peers}, lab: lab}
}

// askAll runs a command at some peers at the same time, and does not record it.
func (h *history) askAll(ctx context.Context, peers []string, line string) []*operation {
	ctx, stop := context.WithTimeout(ctx, h.Within)
	defer stop()
	round := make([]*operation, len(peers))
	var all sync.WaitGroup
	for i, peer := range peers {
		all.Go(func() {
			o, _ := h.lab.Try(ctx, peer, line)
			round[i] = &operation{Operation: o, over: h.lab.Now()}
		})
	}
	all.Wait()
	return round
}

// AskAgain tells a dead system from one that had no chance, after a check with nothing to judge. It sends the
// command of that check to some peers until one answers. The verdict is Broken if none does in the usual time for
// recovery, and no fault explains that. Otherwise it has no result.
func AskAgain(ctx context.Context, lab Lab, peers []string, line string) record.Verdict {
	h := usualHistory(lab, peers)
	ctx, cancel := context.WithTimeout(ctx, 2*h.Recovery) // a fault may be due to end only much later
	defer cancel()
	silent := h.probe(ctx, func() []*operation {
		round := h.askAll(ctx, peers, line)
		for _, o := range round {
			if saysMissing(o.Err, "") {
				o.Outcome = record.OutcomeOK
			}
		}
		return unanswered(round)
	})
	if silent == nil || ctx.Err() != nil || h.excuse() != "" {
		return record.Verdict{}
	}
	const most = 10
	details := phrase.FirstLines(phrase.Each(silent, (*operation).String), most)
	return bad(noRecovery, "", details, "%q still fails at every peer, after %s without faults", line, h.Recovery)
}

// ReadKeys runs each of some reads at all running peers, and repeats it until one of them returns a result, or
// the usual time for recovery is over. It records the results, and the last failures of a read without any.
// It returns a gap for such a read, which fails a strict suite unless a fault excuses it.
func ReadKeys(ctx context.Context, lab Lab, peers, reads []string) []record.Gap {
	h := usualHistory(lab, peers)
	h.Strict = true
	waiting, cancel := context.WithTimeout(ctx, 2*h.Recovery) // as in AskAgain
	defer cancel()
	silent := h.probe(waiting, func() (silent []*operation) {
		reads, silent = h.readEach(ctx, reads)
		return silent
	})
	for _, o := range silent {
		lab.Write(o.Kept())
	}
	if silent == nil {
		return nil
	}
	gap := record.Silent.At(peers, "no peer returned a value for %q within %s: %s", silent[0].Line, h.Recovery, silent[0])
	if active := h.excuseAmong(h.faults().Active().WithoutDeaths()); active != "" {
		gap.Text += fmt.Sprintf("; %q is still active", active)
		return []record.Gap{gap}
	}
	return []record.Gap{gap.FailsStrict(noRecovery)}
}

// readEach is one round of ReadKeys. It returns the reads without a result, and the operations of one of them.
func (h *history) readEach(ctx context.Context, reads []string) (unread []string, silent []*operation) {
	run := h.lab.Record()
	peers := slices.DeleteFunc(slices.Clone(h.Peers), func(peer string) bool { return !running(run, peer) })
	for _, line := range reads {
		round, answered := h.askAll(ctx, peers, line), false
		for _, o := range round {
			switch {
			case o.Passed() && o.Result != nil:
				answered = true
				h.lab.Write(o.Kept())
			case !o.Passed() && o.hung(): // it would delay each further key
				peers = phrase.Without(peers, []string{o.Peer})
			}
		}
		if !answered {
			unread = append(unread, line)
		}
		if !answered && len(round) > 0 {
			silent = round
		}
	}
	return unread, silent
}
