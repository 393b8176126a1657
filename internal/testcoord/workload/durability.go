package workload

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/maelstrom"
	"peerlab.example/peerlab/internal/testcoord/workload/txn"
)

// Even a serializable database may order a write after all reads, so the search for cycles cannot
// prove durability. This file reads all written keys once more, after the faults. It does so at
// each peer, because each may use another replica. The reads become part of the history.

// committedWrite is a write of a transaction that has succeeded.
type committedWrite struct {
	txn.Step
	number   int   // of the transaction in the history
	replaced []int // what the transaction had read from the key before it first wrote to it
}

// missingIn reports whether a read of its key proves that the write has not taken effect. In a
// register, any other value than the one that it replaced may have overwritten it.
func (w committedWrite) missingIn(read []int) bool {
	if w.F == "append" {
		return !slices.Contains(read, w.Value)
	}
	return len(read) == 0 || slices.Equal(read, w.replaced)
}

// committedWrites has the writes of each key.
type committedWrites map[string][]committedWrite

func findCommitted(ops []*operation) committedWrites {
	all := committedWrites{}
	for number, o := range ops {
		steps, _ := answerValue[[]txn.Step](o)
		for _, s := range steps {
			if s.F != "r" {
				firstUse := slices.IndexFunc(steps, func(other txn.Step) bool { return other.Key == s.Key })
				all[s.Key] = append(all[s.Key], committedWrite{s, number, steps[firstUse].Read})
			}
		}
	}
	return all
}

func (c committedWrites) sortedKeys() []string { return slices.Sorted(maps.Keys(c)) }

// finalReader has the final reads of one peer.
type finalReader struct {
	reads  map[string]*operation // by key: the latest one that succeeded
	values map[string][]int      // by key: what that returned
	last   *operation            // a failed read of the latest round, or else the last read; may be nil
}

func (r *finalReader) misses(w committedWrite) bool {
	return r.reads[w.Key] != nil && w.missingIn(r.values[w.Key])
}

// readRound reads the keys in which the peer has not yet shown all writes.
func (r *finalReader) readRound(ctx context.Context, c *client, committed committedWrites) {
	pending := slices.DeleteFunc(committed.sortedKeys(), func(key string) bool {
		return r.reads[key] != nil && !slices.ContainsFunc(committed[key], r.misses)
	})
	failed := false
	for keys := range slices.Chunk(pending, c.MaxTxn) {
		request := phrase.Each(keys, func(key string) txn.Step { return txn.Step{F: "r", Key: key} })
		o := newRequestFor[json.RawMessage](txnField, txnType, fields{txnField: request})
		o.probe, o.readOnly = true, true
		c.do(o)
		steps, ok := answerValue[[]txn.Step](o)
		for _, s := range steps {
			r.reads[s.Key], r.values[s.Key] = o, s.Read
		}
		if !failed {
			r.last, failed = o, !ok
		}
		if ctx.Err() != nil || !ok && !o.refusedWith(maelstrom.TxnConflict) {
			return
		}
	}
}

// readBack repeats the final reads until they show all committed writes, or the recovery time is over.
func (w *transactions) readBack(ctx context.Context) {
	w.committed = findCommitted(w.ops)
	for range min(len(w.clients), len(w.Peers)) {
		w.readers = append(w.readers, &finalReader{reads: map[string]*operation{}, values: map[string][]int{}})
	}
	w.retryAfterFaults(ctx, w.lab.Now(), func() (done bool) {
		run := w.lab.Record()
		w.each(func(c *client) {
			if ctx.Err() == nil && c.thread < len(w.readers) && running(run, c.node) {
				w.readers[c.thread].readRound(ctx, c, w.committed)
			}
		})
		return w.checkDurability() == nil && w.worthRetrying(w.lastReads()) == nil
	})
	if w.strictWarnings == nil { // otherwise, the silent peers have been named
		w.warnOfSilentPeers(w.lastReads(), "the final read")
	}
}

func (w *transactions) lastReads() (last []*operation) {
	for _, r := range w.readers {
		if r.last != nil {
			last = append(last, r.last)
		}
	}
	return last
}

// missedWrite is a committed write with the final reads that lack it.
type missedWrite struct {
	committedWrite
	reads []*operation
}

// compareFinalReads returns the writes that all final reads of their key lack, those that only some
// lack, and the number of keys without a final read.
func (w *transactions) compareFinalReads() (lost, behind []missedWrite, unread int) {
	for _, key := range w.committed.sortedKeys() {
		readers := slices.DeleteFunc(slices.Clone(w.readers), func(r *finalReader) bool { return r.reads[key] == nil })
		if len(readers) == 0 {
			unread++
			continue
		}
		for _, write := range w.committed[key] {
			m := missedWrite{committedWrite: write}
			for _, r := range readers {
				if r.misses(write) {
					m.reads = append(m.reads, r.reads[key])
				}
			}
			if len(m.reads) == len(readers) {
				lost = append(lost, m)
			} else if len(m.reads) > 0 {
				behind = append(behind, m)
			}
		}
	}
	return lost, behind, unread
}

// checkDurability returns nil if the final reads have shown all committed writes, or were not demanded.
func (w *transactions) checkDurability() *record.Verdict {
	lost, behind, unread := w.compareFinalReads()
	missing := len(lost) + len(behind)
	if missing+unread == 0 {
		return nil
	}
	switch active := w.serverFault(blocking(w.faults().Active())); {
	case missing > 0 && active != "":
		return new(w.excusedVerdict("the final reads lack %s, but %q is still active",
			phrase.Counted(missing, "committed write"), active))
	case len(lost) > 0:
		return new(w.missedVerdict(lostValues, "were lost", lost))
	case len(behind) > 0:
		return new(w.missedVerdict(replicaBehind, "are not visible to all clients", behind))
	}
	summary := fmt.Sprintf("no final read succeeded for %d of %d keys", unread, len(w.committed))
	if failed := w.unexcusedSilences(w.lastReads()); len(failed) > 0 {
		return new(withEvidence(failedVerdict(noRecovery, "", []string{w.errorOf(failed[0])}, "%s", summary), failed[0]))
	}
	return new(w.excusedVerdict("%s, so writes may be lost; end all faults before the workload ends", summary))
}

// missedVerdict counts the transactions of some writes, and shows the earliest. what says what
// happened to them.
func (w *transactions) missedVerdict(kind record.FailureKind, what string, missed []missedWrite) record.Verdict {
	slices.SortStableFunc(missed, func(a, b missedWrite) int { return a.number - b.number })
	missed = slices.CompactFunc(missed, func(a, b missedWrite) bool { return a.number == b.number })
	writers := map[int]bool{}
	for _, ofKey := range w.committed {
		for _, write := range ofKey {
			writers[write.number] = true
		}
	}
	first := missed[0]
	write, read := w.ops[first.number], first.reads[0]
	peers := phrase.Each(first.reads, func(o *operation) string { return o.Peer })
	details := []string{
		fmt.Sprintf("T%d committed, but the final read at %s lacks its %d in key %s",
			first.number, phrase.Ranges(peers), first.Value, first.Key),
		"  " + write.transaction().Describe(first.number),
		"  " + read.transaction().Describe(slices.Index(w.ops, read)),
	}
	v := failedVerdict(kind, "", details, "%d of %d committed transactions %s", len(missed), len(writers), what)
	v = withEvidence(v, write, read)
	v.Evidence.Loss = &record.Loss{From: write.Start, To: write.End} // any later fault can have lost it
	return v
}
