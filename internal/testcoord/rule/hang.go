package rule

import (
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/expect"
)

// hangState is a long silence in the middle of a rule. It fails nothing if it ends in time, but a restart also ends
// a deadlock.
type hangState struct {
	// checked is when the faults were last looked at, and explained when they last explained the silence.
	checked, explained time.Duration
	warning            *record.Warning // for the first such silence, or nil
}

// noteHang notes if silent peers have kept the rule from being judged for long, although no fault explains that.
func (h *stateInvariant) noteHang(samples []expect.Sample) {
	const pause = time.Second // explaining is costly with many peers
	now := h.now()
	if h.hang.warning != nil || now < max(h.blockedSince, h.hang.checked)+pause {
		return
	}
	h.hang.checked = now
	silent := h.unexplained(h.faults(), filter(samples, isSilent))
	if len(silent) == 0 {
		h.hang.explained = now
	}
	calm := max(h.blockedSince, h.hang.explained)
	long := peersOf(filter(silent, func(s expect.Sample) bool { return now > max(calm, h.peers[s.Peer].heardAt)+questionTimeout }))
	if len(long) > 0 {
		h.hang.warning = hangWarning(long, now)
	}
}

func hangWarning(peers []string, at time.Duration) *record.Warning {
	return new(record.Silent.At(peers, "at %s, %s had not answered for more than %s, and no fault explains that; check the log",
		record.Seconds(at), shortList(peers), questionTimeout))
}

// silenceExplainer returns a function that reports whether faults explain the silence of one of the peers of a check.
func (j *Evaluator) silenceExplainer(faults record.Faults, peers []string) func(peer string) bool {
	all := j.peers.Present()
	explain := faults.Explainer(record.Silence{Asked: phrase.Only(all, peers), All: all})
	return func(peer string) bool {
		_, explained := explain(peer)
		return explained
	}
}
