package workload

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"sync"

	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/invariant"
)

// Invariants and expectations sometimes need a last answer from the peers at the end of a run. This
// file sends these commands. It reuses the retry logic of workloads, through an otherwise empty
// history: wait until the faults are over, and then retry for the recovery time.

// defaultHistory returns an empty history with the default settings of the workload Register.
func defaultHistory(lab Lab, peers []string) *history {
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
			o, unknownCommand := h.lab.Try(ctx, peer, line)
			round[i] = &operation{Operation: o, returnedAt: h.lab.Now(), unknownCommand: unknownCommand}
		})
	}
	all.Wait()
	return round
}

// AskAgain is called after an inconclusive check. It distinguishes a dead system from one that
// faults kept from answering. It repeats the check's command at the peers until one answers. The
// verdict is CheckViolated if none does within the default recovery time, and no fault explains
// that. Otherwise, it is the zero Verdict.
func AskAgain(ctx context.Context, lab Lab, peers []string, line string) record.Verdict {
	h := defaultHistory(lab, peers)
	ctx, cancel := context.WithTimeout(ctx, 2*h.Recovery) // a fault may be due to end only much later
	defer cancel()
	silent := h.probe(ctx, func() []*operation {
		round := h.askAll(ctx, peers, line)
		for _, o := range round {
			if saysMissing(o.Err, "") { // an error such as "not found" is an answer, too
				o.Outcome = record.OutcomeOK
			}
		}
		return unanswered(round)
	})
	if silent == nil || ctx.Err() != nil || h.excusingFault() != "" {
		return record.Verdict{}
	}
	const most = 10
	details := phrase.FirstLines(phrase.Each(silent, (*operation).String), most)
	return failedVerdict(noRecovery, "", details, "%q still fails at every peer, after %s without faults", line, h.Recovery)
}

// ReadKeys reads each key of a linearizability invariant once more, at all running peers, so that a
// lost last write shows. It repeats each read until it returns a value, or until the default
// recovery time is over. It records the successful reads.
//
// The verdict has a warning for the peers that should have answered but did not, and its basis
// names those that a fault has excused. It is Undecided if faults excuse all readers of a key, and
// otherwise has no result.
func ReadKeys(ctx context.Context, lab Lab, peers []string, checked *invariant.History) (found record.Verdict) {
	h := defaultHistory(lab, peers)
	if checked.AnyServes { // one answering peer is enough
		h.Serving = "any"
	}
	waiting, cancel := context.WithTimeout(ctx, 2*h.Recovery) // a fault may be due to end only much later
	defer cancel()
	r := &keyReader{history: h, lines: checked.FinalReads(lab.Record()), last: map[string]map[string]*operation{}}
	if !r.round(ctx) {
		h.retryAfterFaults(waiting, lab.Now(), func() bool { return r.round(ctx) })
	}
	for _, line := range r.lines {
		h.warnOfSilentPeers(r.asked(line), strconv.Quote(line))
		if h.strictWarnings != nil {
			found = record.Verdict{Warnings: h.strictWarnings}
			break
		}
		if found.Result == "" && r.unread(line) {
			found = record.Undecided.Verdict("no peer answered the final read %q; end all faults before the suite ends", line)
		}
	}
	found.Basis = strings.Join(h.remarks, "; ")
	return found
}

// keyReader has the state of ReadKeys.
type keyReader struct {
	*history
	lines []string                         // the read command of each key
	last  map[string]map[string]*operation // by line and peer: the latest read
}

// round sends each read to the running peers that have not yet returned a value for it. It reports
// whether the reads are complete. A read is complete when at least one peer has answered it, and so
// has every peer whose silence no active fault explains.
func (r *keyReader) round(ctx context.Context) (done bool) {
	run := r.lab.Record()
	peers := slices.DeleteFunc(slices.Clone(r.Peers), func(peer string) bool { return !running(run, peer) })
	done = true
	for _, line := range r.lines {
		if r.last[line] == nil {
			r.last[line] = map[string]*operation{}
		}
		last := r.last[line]
		due := slices.DeleteFunc(slices.Clone(peers), func(peer string) bool { return last[peer] != nil && last[peer].Passed() })
		for _, o := range r.askAll(ctx, due, line) {
			if o.Passed() && o.Result == nil {
				o.Outcome, o.Err = record.OutcomeFailed, "no value"
			}
			if o.Passed() {
				r.lab.Write(o.ForRecord())
			} else if o.hung() { // it would delay each further key
				peers = phrase.Without(peers, []string{o.Peer})
			}
			// A peer without the command owes no answer. A read that the end of ctx may have cut
			// short does not replace an earlier one.
			if !o.unknownCommand && (last[o.Peer] == nil || ctx.Err() == nil) {
				last[o.Peer] = o
			}
		}
		asked := r.asked(line)
		done = done && !nobodyAnswered(asked) && len(r.unexcusedSilences(asked)) == 0
	}
	return done
}

// unread reports whether no peer has answered a line, although some are up. A suite may end all peers.
func (r *keyReader) unread(line string) bool {
	if asked := r.asked(line); len(asked) > 0 {
		return nobodyAnswered(asked)
	}
	run := r.lab.Record()
	return slices.ContainsFunc(r.faults().Active(), func(f fault) bool {
		hasRunCommands := func(o record.Operation) bool { return f.Hinders(o.Peer) }
		return f.Kind == event.Freeze && slices.ContainsFunc(run.Operations, hasRunCommands)
	})
}

// asked returns the latest read of a line at each peer.
func (r *keyReader) asked(line string) []*operation {
	reads := phrase.Each(r.Peers, func(peer string) *operation { return r.last[line][peer] })
	return slices.DeleteFunc(reads, func(o *operation) bool { return o == nil })
}
