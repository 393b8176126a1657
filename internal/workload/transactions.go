package workload

import (
	"encoding/json"
	"fmt"
	"strconv"
	"strings"

	"peerlab.example/peerlab/internal/maelstrom/txn"
)

// transactions checks that transactions do not disturb each other more than the consistency models
// allow.
type transactions struct {
	*run
	write string // the name of a write: append or w
	keys  keys
}

func (w *transactions) next(*client) *Operation {
	steps := make([]txn.Step, 1+w.chance.IntN(w.MaxTxn))
	for i := range steps {
		key := w.keys.pick(w.chance)
		steps[i] = txn.Step{F: "r", Key: strconv.Itoa(key)}
		if w.chance.IntN(2) > 0 {
			steps[i].F, steps[i].Value = w.write, w.keys.write(key)
		}
	}
	return askFor[json.RawMessage]("txn", "txn", fields{"txn": steps})
}

// perform checks that the answer belongs to the request.
func (w *transactions) perform(c *client, o *Operation) {
	c.call(o)
	if o.Outcome != OK {
		return
	}
	steps, err := txn.ParseSteps(o.Answer["txn"], w.write == "append")
	if err == nil {
		err = txn.Match(o.Request["txn"].([]txn.Step), steps)
	}
	if err != nil {
		c.reject(o, err, "%s: the answer to a transaction is wrong: %v")
	}
	o.value = &steps
}

func (w *transactions) check() Result {
	history := make([]txn.Txn, len(w.ops))
	for i, o := range w.ops {
		steps, ok := got[[]txn.Step](o)
		if !ok {
			steps = o.Request["txn"].([]txn.Step)
		}
		history[i] = txn.Txn{Steps: steps, Outcome: o.Outcome, Start: int64(o.from), End: int64(o.to)}
	}
	var kinds, details []string
	help := ""
	for _, f := range txn.Check(history) {
		if f.Level > w.Model {
			continue
		}
		kinds = append(kinds, fmt.Sprintf("%s (%d)", f.Kind, f.Count))
		if len(details) == 0 {
			help = f.Level.Help()
			details = strings.Split(strings.TrimSpace(txn.Explain(f, history)), "\n")
		}
	}
	if len(kinds) == 0 {
		return result(Valid, "%d transactions, nothing that %s forbids", len(history), w.Model)
	}
	return bad(help, details, "%s forbids what happened: %s", w.Model, strings.Join(kinds, ", "))
}
