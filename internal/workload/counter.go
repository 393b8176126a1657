package workload

import (
	"context"
	"fmt"
	"maps"
	"slices"
)

// counter checks that the final value at each node is the sum of all additions. Those with an unknown
// outcome may count or not.
type counter struct {
	*run
	lowest int // of the additions
}

func (w *counter) next(*client) *Operation {
	if w.chance.IntN(2) == 0 {
		return askFor[int]("value", "read", nil)
	}
	return ask("add", fields{"delta": w.lowest + w.chance.IntN(5-w.lowest)})
}

func (w *counter) final(_ context.Context, c *client) { c.do(askFor[int]("value", "read", nil)) }

func (w *counter) check() Result {
	sum, possible := 0, map[int]bool{0: true}
	for _, o := range w.ops {
		delta, _ := o.Request["delta"].(int)
		switch o.Outcome {
		case OK:
			sum += delta
		case Unknown:
			more := maps.Clone(possible)
			for p := range possible {
				more[p+delta] = true
			}
			possible = more
		case Failed:
		}
	}
	wrong, most := 0, 0
	var details []string
	for _, o := range w.ops[len(w.before):] {
		count, ok := got[int](o)
		if !ok {
			continue
		}
		most = max(most, count)
		line := fmt.Sprintf("%s  counts %d", o.Node, count)
		if !possible[count-sum] {
			wrong++
			line += fmt.Sprintf(", which is %+d", count-sum)
		}
		details = append(details, line)
	}
	if wrong > 0 {
		return bad(w.advice(most > sum), details, "%d of %d final reads are wrong: the sum of all additions is %d", wrong, len(details), sum)
	}
	if len(details) == 0 {
		return nothing(nil, "no final read succeeded")
	}
	return result(Valid, "every node counts %d", sum)
}

// advice says what to change if a sum is wrong.
func (w *counter) advice(tooHigh bool) string {
	messages, _ := w.wire.Stats()
	switch {
	case messages == 0:
		return "the nodes never share their sums. Send them to the other nodes, or keep them in the service seq-kv"
	case tooHigh && w.lowest == 0:
		return "an addition was counted twice. Repeat a message only if the receiver can recognize it, or share sums"
	case slices.ContainsFunc(w.wire.Nodes, func(id string) bool { return w.wire.Started(id) > w.ops[0].Start }):
		return "an addition was lost, perhaps in a restart. Then begin with the sum that a service or another node has"
	}
	return "an addition was lost or is not yet known. Repeat compare-and-set until it succeeds. seq-kv may answer reads " +
		"with old values until the same node writes something new"
}
