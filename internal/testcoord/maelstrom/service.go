package maelstrom

import (
	"encoding/json"
	"math/rand/v2"
	"slices"
)

// service is one of Maelstrom's built-in services, which nodes can send requests to. It returns the
// answer to a request from the node named from.
type service func(from string, request map[string]json.RawMessage) Body

// newServices returns the key-value stores and the clock that nodes can use.
func newServices(chance *rand.Rand) map[string]service {
	ts := -1
	return map[string]service{
		"lin-kv":  sequential(chance, 1), // it keeps only the newest state, so it is linearizable
		"seq-kv":  sequential(chance, 32),
		"lww-kv":  lastWriteWins(chance),
		"lin-tso": func(string, map[string]json.RawMessage) Body { ts++; return Body{"type": "ts_ok", "ts": ts} },
	}
}

// store has the values of keys. All are JSON.
type store map[string]json.RawMessage

// fillNulls sets the fields that a request lacks to null, as apply expects.
func fillNulls(request map[string]json.RawMessage) {
	for _, field := range []string{"key", "value", "from", "to"} {
		if request[field] == nil {
			request[field] = json.RawMessage("null")
		}
	}
}

// apply executes a read, write or cas on a key whose value is old, or nil if the key does not
// exist. It returns the answer, and the value to store, or nil if the request writes nothing.
func apply(request map[string]json.RawMessage, old json.RawMessage) (answer Body, written json.RawMessage) {
	fail := func(code int, text string) (Body, json.RawMessage) {
		return Body{"type": "error", "code": code, "text": text}, nil
	}
	switch exists := old != nil; Text(request["type"]) { // Text returns JSON, so a string has quotes
	case `"read"`:
		if exists {
			return Body{"type": "read_ok", "value": old}, nil
		}
	case `"write"`:
		return Body{"type": "write_ok"}, request["value"]
	case `"cas"`:
		switch {
		case !exists && Text(request["create_if_not_exists"]) == "true", exists && Text(old) == Text(request["from"]):
			return Body{"type": "cas_ok"}, request["to"]
		case exists:
			return fail(PreconditionFailed, "the value is "+Text(old)+", not "+Text(request["from"]))
		}
	default:
		return fail(notSupported, "a key-value store knows read, write and cas")
	}
	return fail(KeyDoesNotExist, "there is no key "+Text(request["key"]))
}

// sequential returns a sequentially consistent store that remembers its latest states, as many as
// kept says. It answers from a random one of them, but never from an older state than this node has
// seen before. A request that would change the chosen state runs on the newest state instead. Any
// other request runs on the chosen state, as does a write of the value that the key has there.
func sequential(chance *rand.Rand, kept int) service {
	type write struct {
		key string
		old json.RawMessage
	}
	newest := store{}
	var writes []write       // each leads from one kept state to the next
	first := 0               // the number of the first kept state
	seen := map[string]int{} // the number of the newest state that each node has seen
	return func(from string, request map[string]json.RawMessage) Body {
		fillNulls(request)
		key := Text(request["key"])
		// minIndex and at count from the first kept state.
		minIndex := max(seen[from]-first, 0)
		// Pick a state. The key's value there is the one that the next write to that key replaced.
		at := minIndex + chance.IntN(len(writes)+1-minIndex)
		old := newest[key]
		if i := slices.IndexFunc(writes[at:], func(w write) bool { return w.key == key }); i >= 0 {
			old = writes[at+i].old
		}
		answer, written := apply(request, old)
		if written != nil && (old == nil || Text(old) != Text(written)) { // changes apply to the newest state
			if answer, written = apply(request, newest[key]); written != nil {
				writes = append(writes, write{key, newest[key]})
				newest[key] = written
			}
			at = len(writes)
		}
		seen[from] = first + at
		if len(writes) >= kept {
			writes, first = writes[1:], first+1
		}
		return answer
	}
}

// lastWriteWins returns a store with two replicas, which exchange their values from time to time.
// The newest value wins.
func lastWriteWins(chance *rand.Rand) service {
	type replica struct {
		clock  int
		values store
		times  map[string]int // when each value was written
		unsent []string       // the keys that were written since the other replica last got the values
	}
	replicas := [2]replica{{values: store{}, times: map[string]int{}}, {values: store{}, times: map[string]int{}}}
	return func(_ string, request map[string]json.RawMessage) Body {
		if from, to := &replicas[chance.IntN(2)], &replicas[chance.IntN(2)]; from != to {
			for _, key := range from.unsent {
				if old, ok := to.times[key]; !ok || from.times[key] > old {
					to.values[key], to.times[key] = from.values[key], from.times[key]
				}
			}
			to.clock, from.unsent = max(to.clock, from.clock), nil
		}
		r := &replicas[chance.IntN(2)]
		fillNulls(request)
		key := Text(request["key"])
		answer, written := apply(request, r.values[key])
		if written != nil {
			r.values[key], r.times[key], r.unsent = written, r.clock, append(r.unsent, key)
			r.clock++
		}
		return answer
	}
}
