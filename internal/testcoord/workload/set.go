package workload

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/maelstrom"
)

// set is Maelstrom's workload broadcast or g-set. It sends unique values to some nodes, and checks
// with a final read at each node that all of them have every value.
//
// A value is known once a node has acknowledged or returned it, and stable once all later reads
// have it. For each value, present and absent are the latest reads with and without it.
type set struct {
	*nodeRun
	request    string // the type of the request that adds a value
	list       string // the field with all values in the answer to a read
	sent       int    // guarded by mu; the number of values so far
	neighbours map[string][]string
	silent     []string // the nodes that did not answer the topology
}

// newSet returns a set. field is the field of a request that has the new value.
func newSet(r *nodeRun, request, field, list string) *set {
	r.values = newValues(field, r.Peers)
	return &set{nodeRun: r, request: request, list: list}
}

func (w *set) next(*client) *operation {
	if w.random.IntN(2) == 0 {
		return w.read()
	}
	number := w.firstValue() + w.sent
	w.sent++
	w.wire.Follow(number) // trace the messages that carry it, to explain a loss
	return newRequest(w.request, fields{w.values.field: number})
}

func (w *set) perform(c *client, o *operation) {
	c.call(o)
	if list, ok := answerValue[[]int](o); ok {
		w.warnOfUnexpectedValues(o.Peer, list)
	}
}

func (w *set) read() *operation { return newRequestFor[[]int](w.list, "read", nil) }

func (w *set) final(_ context.Context, c *client) { c.do(w.read()) }

// finalReads returns the latest read of each node that has answered the latest round of final
// reads.
func (w *set) finalReads() (reads []*operation) {
	for _, id := range w.Peers {
		if o := w.values.readers[id].latest; o != nil && slices.Contains(w.finalRound(), o) {
			reads = append(reads, o)
		}
	}
	return reads
}

// overdue returns the values that a final read lacks, although they were known before it began.
func (w *set) overdue() []trackedValue {
	missing := w.values.missingIn(w.finalReads()...)
	return slices.DeleteFunc(missing, func(v trackedValue) bool { return v.known.endSeq > v.absent.startSeq })
}

// converged reports whether the final reads have all known values. Unlike overdue, it includes the
// values that became known only during this round, because the next round will demand them.
func (w *set) converged() bool { return len(w.values.missingIn(w.finalReads()...)) == 0 }

func (w *set) check() record.Verdict {
	final := w.finalReads()
	if wrong := w.resendTopology(final); wrong != nil {
		return *wrong
	}
	values := w.values.all
	latencies := w.latencies()
	missing := w.overdue()
	lost, blockingFault := w.unexcusedLosses(missing, final)
	w.countValues(values, lost, latencies)
	switch {
	case len(lost) > 0:
		trace := w.traceLostValue(lost[0], w.Peers)
		if !w.maelstromMode {
			trace.behind = w.laggingPeers(lost, final)
		}
		return trace.verdict(w.advise(trace), lost, len(values))
	case len(missing) > 0:
		return w.blockedByFaultVerdict(len(missing), len(values), blockingFault)
	case len(latencies) == 0:
		return inconclusive(nil, "no value was read")
	case len(final) == 0:
		return inconclusive(nil, "no final read succeeded")
	}
	unread := phrase.Without(w.Peers, phrase.Each(final, func(o *operation) string { return o.Peer }))
	if len(unread) > 0 {
		w.noteUnread(unread)
	}
	w.spreadLatencies, w.partial = slices.Sorted(slices.Values(latencies)), len(unread) > 0
	if w.partial {
		return record.CheckPassed.Verdict("%d values", len(values))
	}
	return record.CheckPassed.Verdict("%d values, none lost", len(values))
}

// latencies returns how long each stable value took until no read lacked it.
func (w *set) latencies() (latencies []time.Duration) {
	for _, v := range w.values.all {
		switch {
		case v.present != nil && v.absent == nil:
			latencies = append(latencies, 0)
		case v.present != nil && v.absent.startSeq < v.present.startSeq:
			latencies = append(latencies, max(0, v.absent.Start-v.known.End))
		}
	}
	return latencies
}

func (r *nodeRun) noteUnread(nodes []string) {
	r.remarks = append(r.remarks, "no final read from "+strings.Join(nodes, " "))
}

// warnOfUnexpectedValues tells about values that a node should not have returned.
func (w *set) warnOfUnexpectedValues(node string, list []int) {
	w.mu.Lock()
	has := make([]bool, w.sent)
	w.mu.Unlock()
	for _, n := range list {
		switch i := n - w.firstValue(); {
		case i < 0, i >= len(has) && w.wire.Follows(n): // the suite or another workload may have sent it
		case i >= len(has):
			w.wire.WarnUndetected("%s returns %v", node, maelstrom.SuchAs("values that were never sent", n))
			return
		case has[i]:
			w.wire.WarnUndetected("%s returns %v", node, maelstrom.SuchAs("values twice", n))
			return
		default:
			has[i] = true
		}
	}
}

// noteLargeValues warns if no read has returned any value of a set. A likely cause is a node that
// assumes small values, as Maelstrom sends them.
func (r *nodeRun) noteLargeValues() {
	if r.viaClients() || r.values == nil || len(r.values.all) == 0 {
		return
	}
	if !slices.ContainsFunc(r.values.all, func(v trackedValue) bool { return v.present != nil }) {
		r.wire.WarnOnce("no value was read back. Values start at %d here, and at 0 in Maelstrom; a node must accept any integer",
			r.firstValue())
	}
}

// advise adds the messages that carried a lost value, and the restarts, to its trace. It returns
// advice if they show what to change.
func (w *set) advise(trace *lostValueTrace) (help string) {
	hops := w.wire.Way(trace.number) // the dropped messages with the value, and the last one
	if len(hops) == 0 && slices.Equal(trace.have, []string{trace.add.Peer}) {
		help = trace.add.Peer + " never sent the value to another node. Send each new value to your neighbours"
	}
	for _, hop := range hops {
		trace.evidence.Messages = append(trace.evidence.Messages, strconv.Itoa(hop.ID))
		advice := "" // a message that has arrived needs no retry
		if hop.Lost == "" {
			trace.addLine(hop.At, "%s → %s was the last message carrying the value", hop.Src, hop.Dest)
		} else {
			trace.addLine(hop.At, "%s → %s was dropped by %s", hop.Src, hop.Dest, hop.Lost)
			advice = "a message with the value was dropped. Resend a value until the neighbour acknowledges it"
		}
		if slices.Contains(trace.lack, hop.Dest) {
			help = advice
		}
	}
	if trace.forgot != "" { // the value did arrive
		help = ""
	}
	id, loss := cmp.Or(trace.forgot, trace.absent.Peer), trace.evidence.Loss
	if again := w.wire.Started(id); again > trace.known.End {
		trace.addLine(again, "%s was restarted", id)
		if loss.Seen && loss.From < again && again < loss.To {
			help = id + " had the value until its restart. Ask the neighbours for all values then, or keep them in a file"
		}
	}
	return help
}
