package workload

import (
	"fmt"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/workload/txn"
)

// outcomes translates outcomes for the checker.
var outcomes = map[record.Outcome]txn.Outcome{
	record.OutcomeOK: txn.OK, record.OutcomeFailed: txn.Failed, record.OutcomeUnknown: txn.Unknown,
}

// transaction returns an operation of a transaction workload as the checker needs it.
func (o *operation) transaction() txn.Txn {
	steps, ok := answerValue[[]txn.Step](o)
	if !ok {
		steps = o.request[txnField].([]txn.Step)
	}
	return txn.Txn{
		Steps: steps, Outcome: outcomes[o.Outcome], Process: o.process, Start: int64(o.startSeq), End: int64(o.endSeq),
		Peer: o.Peer, Sent: o.Start, Returned: o.returnedAt,
	}
}

func (w *transactions) check() record.Verdict {
	w.figures.Transactions = w.countOverlaps(w.withoutProbes())
	isolation, durability := w.checkIsolation(), w.checkDurability()
	switch {
	case durability == nil:
		return isolation
	case isolation.Result != record.CheckViolated:
		return *durability
	case durability.Kind == lostValues: // a loss causes anomalies, so it comes first
		durability.Summary += ", and " + isolation.Summary
		durability.Details = append(durability.Details, isolation.Details...)
		return *durability
	}
	isolation.Details = append(isolation.Details, "also, "+durability.Summary)
	return isolation
}

// countOverlaps counts transactions, which are in the order of their starts. Requests to the same
// client program may only have queued in its input, so that no server saw them together. They count
// only if that program is known to be concurrent.
func (w *transactions) countOverlaps(ops []*operation) record.TransactionCounts {
	n, concurrent := record.TransactionCounts{Sent: len(ops)}, concurrentPeers(ops)
	busyUntil := map[string]int{} // by peer
	for _, o := range ops {
		queues := w.demands.overlap && !concurrent[o.Peer]
		overlapsAt := func(peer string) bool { return o.startSeq < busyUntil[peer] && (peer != o.Peer || !queues) }
		if slices.ContainsFunc(w.Peers, overlapsAt) {
			n.Overlapping++
		}
		busyUntil[o.Peer] = max(busyUntil[o.Peer], o.endSeq)
	}
	return n
}

// concurrentPeers returns the peers that have answered a request before an earlier one.
func concurrentPeers(ops []*operation) map[string]bool {
	answered := slices.DeleteFunc(slices.Clone(ops), func(o *operation) bool { return o.exchange.Answer == 0 })
	slices.SortFunc(answered, func(a, b *operation) int { return a.exchange.Request - b.exchange.Request })
	concurrent, previousAnswer := map[string]bool{}, map[string]int{}
	for _, o := range answered {
		if o.exchange.Answer < previousAnswer[o.Peer] {
			concurrent[o.Peer] = true
		}
		previousAnswer[o.Peer] = o.exchange.Answer
	}
	return concurrent
}

// checkIsolation looks for the anomalies that the consistency models forbid.
func (w *transactions) checkIsolation() record.Verdict {
	history, check := phrase.Each(w.ops, (*operation).transaction), txn.Check
	if w.demands.thorough {
		check = txn.CheckThoroughly
	}
	findings := slices.DeleteFunc(check(history, w.Models...), func(f txn.Finding) bool { return !w.forbids(f) })
	for _, m := range w.Models {
		note := m.Unchecked(w.demands.thorough)
		if m.ChecksNothing() && w.demands.checkedModels && len(findings) == 0 {
			return inconclusive(nil, "%s", note)
		}
		if note != "" {
			w.wire.WarnOnce("%s", note)
		}
	}
	models := strings.Join(phrase.Each(w.Models, func(m txn.Model) string { return string(m) }), " or ")
	switch {
	case len(history) == 0:
		return inconclusive(nil, "no transaction was sent")
	case len(findings) > 0:
		return w.anomalyVerdict(models, findings, history)
	case len(w.acknowledged()) == 0 && !w.maelstromMode:
		return inconclusive(w.firstError(txnType), "no txn with a write succeeded")
	case w.demands.overlap && w.figures.Transactions.Serial() && !w.testsOnlyFaults():
		return inconclusive(nil, `no two transactions overlapped, so isolation was not tested; use several clients, and "concurrency 1n"`)
	}
	return record.CheckPassed.Verdict("%d transactions, no anomaly that %s forbids", len(history), models)
}

// testsOnlyFaults reports whether the suite has a single client program or "concurrency 1", and has
// injected faults. Such a run tests that each commit takes effect exactly once.
func (w *transactions) testsOnlyFaults() bool {
	return (w.Clients == "1" || len(w.Peers) == 1) && len(w.lab.Record().InjectedFaults()) > 0
}

func (w *transactions) anomalyVerdict(models string, findings []txn.Finding, history []txn.Txn) record.Verdict {
	var kinds, details []string
	for i, f := range findings {
		kinds = append(kinds, fmt.Sprintf("%s (%d)", f.Kind, f.Count))
		if i == 0 || w.demands.thorough {
			details = append(details, strings.Split(strings.TrimSpace(txn.Explain(f, history)), "\n")...)
		}
	}
	first := findings[0]
	found := failedVerdict(anomaly, first.Level.Help(), details, "the history violates %s: %s", models, strings.Join(kinds, ", "))
	return withEvidence(found, phrase.Each(first.Txns, func(i int) *operation { return w.ops[i] })...)
}

// forbids reports whether an anomaly fails the run. If the verdict must match Maelstrom's, the
// anomalies that Maelstrom overlooks only get a warning.
func (w *transactions) forbids(f txn.Finding) bool {
	if f.Kind == "garbage-read" && w.isRegister() && w.matchesMaelstrom() {
		w.wire.WarnOnce("%s. Maelstrom does not detect this; return null for a key without a value", f.Text)
		return false
	}
	if slices.ContainsFunc(w.Models, func(m txn.Model) bool { return m.Forbids(f) }) {
		return true
	}
	i := slices.IndexFunc(w.Models, func(m txn.Model) bool { return m.Overlooks(f) })
	if i >= 0 && !w.viaClients() {
		w.wire.WarnOnce("%s, which violates %s; Maelstrom does not detect this: %s (%d)", f.Meaning, w.Models[i], f.Kind, f.Count)
	}
	return i >= 0 && !w.matchesMaelstrom()
}
