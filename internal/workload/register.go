package workload

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/maelstrom"
	"peerlab.example/peerlab/internal/testcoord/invariant"
	"peerlab.example/peerlab/internal/testcoord/record"
)

// register checks that the operations on each key are linearizable: some order explains all answers.
type register struct {
	*run
	groups map[int]*keyGroup
	keys   int
}

// keyGroup has the clients that use a key until enough of them have done so.
type keyGroup struct {
	key  int
	used map[int]bool // by process
}

func (w *register) next(c *client) *Operation {
	const processes = 20
	size := 2 * len(w.wire.Nodes)
	g := w.groups[c.thread/size]
	if g == nil || len(g.used) >= processes && !g.used[c.process] {
		g = &keyGroup{w.keys, map[int]bool{}}
		w.groups[c.thread/size] = g
		w.keys++
	}
	g.used[c.process] = true
	switch a, b := w.chance.IntN(5), w.chance.IntN(5); {
	case c.thread%size < size/2:
		return askFor[json.RawMessage]("value", "read", fields{"key": g.key})
	case w.chance.IntN(3) == 0:
		return ask("write", fields{"key": g.key, "value": a})
	default:
		return ask("cas", fields{"key": g.key, "from": a, "to": b})
	}
}

// absent is the result of a read if the key does not exist, or if its value is null.
const absent = "no value"

// apply returns the value of a key after an operation, and the right result. See app.Model.
func (o *Operation) apply(value any) (next, result any) {
	switch {
	case o.Type() == "write":
		return o.Request["value"], nil
	case o.Type() == "read" && value == nil:
		return nil, absent
	case o.Type() == "read":
		return value, value
	case value == o.Request["from"]:
		return o.Request["to"], "ok"
	}
	return value, "another value"
}

func (w *register) check() Result {
	histories := make([][]invariant.Applied, w.keys)
	recorded := make([]map[checked]record.Operation, w.keys)
	for key := range recorded {
		recorded[key] = map[checked]record.Operation{}
	}
	for _, o := range w.ops {
		a, result := invariant.Applied{Operation: o.Record(), Apply: o.apply}, "ok"
		a.Line = o.Type()
		for _, name := range []string{"value", "from", "to"} {
			if v, ok := o.Request[name]; ok {
				a.Line += fmt.Sprint(" ", name, " ", v)
			}
		}
		value, ok := got[json.RawMessage](o)
		refused, _ := errors.AsType[*maelstrom.Error](o.Err)
		switch {
		case ok && string(value) == "null":
			result = absent
		case ok:
			result = maelstrom.Text(value)
		case o.Type() == "read" && refused != nil && refused.Code == maelstrom.KeyDoesNotExist:
			result, a.Err = absent, ""
		case o.Type() == "read" || o.Outcome == Failed:
			continue
		}
		a.Result = &result
		key := o.Request["key"].(int)
		histories[key], recorded[key][checkedAs(a.Operation)] = append(histories[key], a), o.recorded
	}
	given := 0
	for key, all := range histories {
		// Maelstrom ignores reads of a missing key or of null. So a node that forgets everything passes.
		history := slices.DeleteFunc(slices.Clone(all), func(a invariant.Applied) bool { return *a.Result == absent })
		wrong, err := invariant.CheckOrder(history)
		switch {
		case err != nil:
			given++
		case wrong != nil:
			const shown = 6
			lines := command.Each(wrong.Operations, record.Operation.String)
			found := bad("a node answered with an old value, or a write was lost. Let one node decide the order, or use lin-kv",
				lines[max(0, len(lines)-shown):], "key %d is not linearizable: %s", key, wrong.Message)
			return found.shownBy(wrong, recorded[key])
		case len(all) > len(history):
			if gone, _ := invariant.CheckOrder(all); gone != nil {
				w.wire.Tell("a written value is gone, which Maelstrom overlooks: key %d, %s", key, gone.Message)
			}
		}
	}
	if given > 0 {
		return result(NoVerdict, "the search for an order was given up for %d of %d keys; use a lower rate", given, w.keys)
	}
	return result(Valid, "%s, all linearizable", command.Counted(w.keys, "key"))
}
