package workload

import (
	"encoding/json"
	"fmt"

	"peerlab.example/peerlab/internal/maelstrom"
)

// echo checks that each answer repeats the text of its request.
type echo struct{ *run }

func (w echo) next(*client) *Operation {
	return askFor[json.RawMessage]("echo", "echo", fields{"echo": fmt.Sprint("Please echo ", w.chance.IntN(128))})
}

func (w echo) check() Result {
	for _, o := range w.ops {
		asked, got := fmt.Sprintf("%q", o.Request["echo"]), maelstrom.Text(o.Answer["echo"])
		if o.Outcome != OK {
			return bad("", nil, "%s did not echo %s at %s: %v", o.Node, asked, at(o.Start), o.Err)
		}
		if asked != got {
			return bad("the node mixes up requests that arrive at the same time. Keep the data of each request apart", nil,
				"%s answered %s to %s at %s", o.Node, got, asked, at(o.Start))
		}
	}
	return result(Valid, "%d answers, all right", len(w.ops))
}

// uniqueIDs checks that no ID is given out twice.
type uniqueIDs struct{ *run }

func (uniqueIDs) next(*client) *Operation { return askFor[json.RawMessage]("id", "generate", nil) }

func (w uniqueIDs) check() Result {
	const examples = 3
	first, twice := map[string]*Operation{}, 0
	var details []string
	for _, o := range w.ops {
		if o.Outcome != OK {
			continue
		}
		id := maelstrom.Text(o.Answer["id"])
		old := first[id]
		if old == nil {
			first[id] = o
			continue
		}
		if twice++; twice <= examples {
			details = append(details, fmt.Sprintf("%s  first from %s at %s, then from %s at %s", id, old.Node, at(old.Start), o.Node, at(o.Start)))
		}
	}
	if twice == 0 {
		return result(Valid, "%d different IDs", len(first))
	}
	return bad("an ID needs the name of its node, a number that grows, and something that differs after a restart", details,
		"%d of %d IDs were given out before", twice, len(first)+twice)
}
