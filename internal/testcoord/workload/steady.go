package workload

import (
	"context"
	"fmt"
	"slices"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/lib/sleep"
	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/record"
)

// One good answer does not prove a recovery: with enough retries, a service that fails half of its
// requests gives one too. So with Job.SteadyService, each peer must serve a series of requests
// without a failure. A failure starts the series again, because a correct pool finds a dead
// connection only when it uses it.

const (
	seriesLength = 20
	// seriesPause separates two attempts. It is short, because each finds only one dead connection.
	seriesPause = 250 * time.Millisecond
)

// sendFunc sends request number n of a series to a peer, and returns it when it has ended.
type sendFunc func(peer string, n int) *operation

// checkSteadyService requires a series of requests, if the job demands one.
func (h *history) checkSteadyService(ctx context.Context, send sendFunc) {
	failsAnyway := h.unwritable || h.recoveryFailure != nil || h.strictWarnings != nil
	if h.SteadyService && !failsAnyway && len(h.acknowledged()) > 0 {
		h.requireSeries(ctx, "requests", send)
	}
}

// requireSeries sets h.recoveryFailure unless each peer that must answer serves a series. A series
// that begins within the recovery time may finish, so slow answers fail nothing. units names what
// send sends.
func (h *history) requireSeries(ctx context.Context, units string, send sendFunc) {
	defer sleep.PauseTimeout(ctx)()
	defer func(before bool) { h.probing = before }(h.probing)
	h.probing = true
	first := len(h.ops)
	var ends []*operation // the last request of each peer's latest series
	h.retryWithPauses(ctx, h.lab.Now(), seriesPause, func() (done bool) {
		ends = h.attemptSeries(ctx, send, ends)
		return !nobodyAnswered(ends) && len(h.unexcusedSilences(ends)) == 0
	})
	switch failed := h.unexcusedSilences(ends); {
	case len(failed) > 0:
		h.recoveryFailure = new(h.unsteadyVerdict(units, failed, !nobodyAnswered(ends), h.ops[first:]))
	case nobodyAnswered(ends):
		const text = "no peer served %d %s in a row; end all faults before the workload ends"
		h.recoveryFailure = new(h.excusedVerdict(text, seriesLength, units))
		h.recoveryFailure.Details = []string{h.errorOf(ends[0])}
	default:
		h.noteExcused(ends)
	}
}

// attemptSeries sends a series to each running peer that has not served one yet, according to
// before. It returns the last request of each peer's latest series. The peers take turns, because
// a correct store may reject writes that conflict.
func (h *history) attemptSeries(ctx context.Context, send sendFunc, before []*operation) (ends []*operation) {
	ends = slices.DeleteFunc(before, func(o *operation) bool { return !o.answered() })
	served := phrase.Each(ends, func(o *operation) string { return o.Peer })
	run := h.lab.Record()
	for _, peer := range phrase.Without(h.Peers, served) {
		enough := h.Serving == "any" && slices.ContainsFunc(ends, (*operation).answered)
		if running(run, peer) && !enough {
			ends = append(ends, h.sendSeries(ctx, send, peer))
		}
	}
	return ends
}

// sendSeries returns the first request of a series that fails, or else the last one.
func (h *history) sendSeries(ctx context.Context, send sendFunc, peer string) (last *operation) {
	const mostCuts = 5 * seriesLength
	for n, cuts := 0, 0; n < seriesLength; {
		last = send(peer, n)
		switch {
		case last.answered():
			n++
		case last.ConnectionCut && cuts < mostCuts: // that says nothing about the peer
			cuts++
		default:
			return last
		}
		h.paced += h.seriesGap()
		if sleep.For(ctx, h.seriesGap()) != nil {
			break
		}
	}
	return last
}

// seriesGap returns the pause between the requests of one series. It keeps to the rate, which the
// service may limit, unless there are so many peers that this would take very long.
func (h *history) seriesGap() time.Duration {
	longest := max(h.Length, time.Minute).Seconds() / float64(seriesLength*len(h.Peers))
	return time.Duration(min(1/h.Rate, longest) * float64(time.Second))
}

// unsteadyVerdict returns the failure for peers that have not served a series. failed has their
// last requests, and sent those of all series.
func (h *history) unsteadyVerdict(units string, failed []*operation, othersServe bool, sent []*operation) record.Verdict {
	const most = 10
	peers := phrase.Each(failed, func(o *operation) string { return o.Peer })
	counts, byType := count(slices.DeleteFunc(slices.Clone(sent), func(o *operation) bool { return o.Peer != peers[0] }))
	shown := failed[:min(len(failed), most)]
	details := append(phrase.Each(shown, (*operation).String),
		fmt.Sprintf(`at %s, %d of %d requests failed, although it had %s to recover (the "recovery" setting)`,
			peers[0], counts.all-counts.answered, counts.all, h.Recovery))
	help := ""
	if othersServe && failed[0].stores() && byType[failed[0].Type].answered == 0 {
		help = `if only a leader takes writes, add "serving any"`
	}
	v := failedVerdict(noRecovery, help, details, "%s did not serve %d %s in a row", phrase.Ranges(peers), seriesLength, units)
	v.Evidence = evidence(shown...)
	// However mild such a fault is, a correct service may pass its errors on.
	cutting := []network.FaultKind{network.Hangup, network.Truncate, network.Handshake}
	cuts := func(f fault) bool { return slices.Contains(cutting, f.Network.Kind) }
	if active := h.faults().Active(); slices.ContainsFunc(active, cuts) {
		v.Result, v.Kind = record.Undecided, ""
		v.Help = fmt.Sprintf("end %q before the workload ends", active[slices.IndexFunc(active, cuts)].Text)
	}
	return v
}

// writeOrRead is the sendFunc of a workload of commands. It writes and reads each key in turn.
func (r *commandRun) writeOrRead(ctx context.Context) sendFunc {
	return func(peer string, n int) *operation {
		key := firstCommandKey + n/2%r.KeyCount()
		o := r.load.read(key)
		if n%2 == 0 {
			o = r.load.store(key, r.newValue())
		}
		o.Peer = peer
		r.do(ctx, o)
		return o
	}
}

// nextAt is the sendFunc of a workload for nodes. It uses all clients of a node, because some only read.
func (r *nodeRun) nextAt(node string, n int) *operation {
	own := slices.DeleteFunc(slices.Clone(r.clients), func(c *client) bool { return c.node != node })
	for {
		own[n%len(own)].doNext()
		switch o := r.ops[len(r.ops)-1]; {
		case o.commitFailed: // the checker still needs the poll as it is
			failed := *o
			failed.Outcome = record.OutcomeUnknown
			return &failed
		case MustSucceed(o.Type):
			return o
		}
	}
}
