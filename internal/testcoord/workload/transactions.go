package workload

import (
	"context"
	"encoding/json"
	"slices"
	"strconv"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/workload/txn"
)

// transactions is Maelstrom's workload txn-list-append or txn-rw-register. Clients send
// transactions of a few reads and writes, and package txn searches the history for the anomalies
// that the chosen consistency models forbid.
type transactions struct {
	*nodeRun
	write string // the name of a write: append or w
	keys  keyPicker

	committed committedWrites // set by readBack
	readers   []*finalReader  // likewise
}

// txnType is the type of a request, and txnField the field of its answer that has the steps.
const txnType, txnField = "txn", "txn"

func (w *transactions) isRegister() bool { return w.write == "w" }

func (w *transactions) next(*client) *operation {
	steps := make([]txn.Step, 1+w.random.IntN(w.MaxTxn))
	for i := range steps {
		key := w.keys.pick(w.random)
		steps[i] = txn.Step{F: "r", Key: strconv.Itoa(key)}
		if w.random.IntN(2) > 0 {
			steps[i].F, steps[i].Value = w.write, w.keys.write(key)
		}
	}
	o := newRequestFor[json.RawMessage](txnField, txnType, fields{"txn": steps})
	// Maelstrom is content with any transaction that succeeds.
	o.readOnly = !w.maelstromMode && !slices.ContainsFunc(steps, func(s txn.Step) bool { return s.F == w.write })
	return o
}

// perform sends a transaction, and checks that the steps in the answer match those of the request.
func (w *transactions) perform(c *client, o *operation) {
	c.call(o)
	if !o.Passed() {
		return
	}
	steps, err := txn.ParseSteps(o.answer[txnField], w.write == "append")
	if err == nil {
		err = txn.Match(o.request["txn"].([]txn.Step), steps)
	}
	if err != nil {
		// reject fills in the node and err. It makes the outcome unknown, so check ignores o.value.
		c.reject(o, err, "%s: invalid transaction reply: %v")
	}
	for i, s := range steps {
		// Unless the verdict must equal Maelstrom's, take 0 to mean that the key has no value.
		if !w.matchesMaelstrom() && w.isRegister() && slices.Equal(s.Read, []int{0}) { // no write has this value
			w.wire.WarnOnce("%s reads 0 from a key without a value; return null", c.node)
			steps[i].Read = nil
		}
	}
	o.value = &steps
}

// spreadFinalWrite writes to a new key, and reads it at each node until all show the value, or the
// time for recovery is over. It returns a warning for those that do not, unless a fault excuses
// them. These transactions are not part of the history.
func (w *transactions) spreadFinalWrite(ctx context.Context) []record.Warning {
	if len(w.ops) == 0 {
		return nil
	}
	key := strconv.Itoa(w.firstKey + w.maxKeys() - 1) // the load never gets to the end of its range
	send := func(node string, s txn.Step) *operation {
		return w.try(node, txnType, txnField, fields{"txn": []txn.Step{s}})
	}
	shows := func(node string) bool {
		o := send(node, txn.Step{F: "r", Key: key})
		steps, err := txn.ParseSteps(o.answer[txnField], w.write == "append")
		return o.Passed() && err == nil && len(steps) == 1 && slices.Contains(steps[0].Read, 1)
	}
	takes := func(node string) bool { return send(node, txn.Step{F: w.write, Key: key, Value: 1}).Passed() }
	var written bool
	var seen, behind []string
	w.retryAfterFaults(ctx, w.lab.Now(), func() bool {
		written = written || slices.ContainsFunc(w.mustAnswer(), takes)
		for _, node := range phrase.Without(w.mustAnswer(), seen) {
			if written && shows(node) {
				seen = append(seen, node)
			}
		}
		behind = w.mustShowFinalWrite(seen)
		return len(behind) == 0
	})
	switch {
	case len(behind) == 0:
		return nil
	case !written:
		return []record.Warning{record.Unacknowledged.At(behind, "no node acknowledged the final write").FailsStrict(noRecovery)}
	}
	warning := record.Unconfirmed.At(behind, "%s did not show the final write, to key %s, in time", phrase.Ranges(behind), key)
	return []record.Warning{warning.FailsStrict(replicaBehind)}
}
