package workload

import (
	"encoding/json"
	"fmt"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/maelstrom"
)

// echo is Maelstrom's workload of that name. It checks that each answer repeats the text of its
// request.
type echo struct{ *nodeRun }

func (w echo) next(*client) *operation {
	return newRequestFor[json.RawMessage]("echo", "echo", fields{"echo": fmt.Sprint("Please echo ", w.random.IntN(128))})
}

func (w echo) check() record.Verdict {
	for _, o := range w.ops {
		asked, got := fmt.Sprintf("%q", o.request["echo"]), maelstrom.Text(o.answer["echo"])
		if !o.Passed() {
			return withEvidence(failedVerdict(noAnswer, "", nil, "%s did not echo %s at %s: %s", o.Peer, asked, formatTime(o.Start), o.Err), o)
		}
		if asked != got {
			return withEvidence(failedVerdict(wrongEcho, "", nil, "%s answered %s to %s at %s", o.Peer, got, asked, formatTime(o.Start)), o)
		}
	}
	return record.CheckPassed.Verdict("%d answers, all correct", len(w.ops))
}

// uniqueIDs is Maelstrom's workload unique-ids. It checks that no ID is given out twice.
type uniqueIDs struct{ *nodeRun }

func (uniqueIDs) next(*client) *operation {
	return newRequestFor[json.RawMessage]("id", "generate", nil)
}

func (w uniqueIDs) check() record.Verdict {
	const examples = 3
	first, twice := map[string]*operation{}, 0
	var details []string
	var pair []*operation // the first with the same ID
	for _, o := range w.ops {
		if !o.Passed() {
			continue
		}
		id := maelstrom.Text(o.answer["id"])
		old := first[id]
		if old == nil {
			first[id] = o
			continue
		}
		if pair == nil {
			pair = []*operation{old, o}
		}
		if twice++; twice <= examples {
			details = append(details, fmt.Sprintf("%s  first from %s at %s, then from %s at %s", id, old.Peer, formatTime(old.Start), o.Peer, formatTime(o.Start)))
		}
	}
	if twice == 0 {
		return record.CheckPassed.Verdict("%d different IDs", len(first))
	}
	const help = "build each ID from the node name, a counter, and a value that changes on restart"
	return withEvidence(failedVerdict(repeatedID, help, details, "%d of %d IDs are duplicates", twice, len(first)+twice), pair...)
}
