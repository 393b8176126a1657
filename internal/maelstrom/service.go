package maelstrom

import (
	"encoding/json"
	"maps"
	"math/rand/v2"
)

// service answers a request of a node.
type service func(from string, request map[string]json.RawMessage) Body

// newServices returns the key-value stores and the clock that nodes can use.
func newServices(chance *rand.Rand) map[string]service {
	ts := -1
	return map[string]service{
		"lin-kv":  sequential(chance, 1), // a store that forgets old states is linearizable
		"seq-kv":  sequential(chance, 32),
		"lww-kv":  lastWriteWins(chance),
		"lin-tso": func(string, map[string]json.RawMessage) Body { ts++; return Body{"type": "ts_ok", "ts": ts} },
	}
}

// store has the values of keys. All are JSON.
type store map[string]json.RawMessage

// apply returns the answer to a request, and the changed store. It is nil if nothing is written.
func (s store) apply(request map[string]json.RawMessage) (answer Body, next store) {
	fail := func(code int, text string) (Body, store) {
		return Body{"type": "error", "code": code, "text": text}, nil
	}
	for _, field := range []string{"key", "value", "from", "to"} {
		if request[field] == nil {
			request[field] = json.RawMessage("null")
		}
	}
	key := Text(request["key"])
	old, exists := s[key]
	set := func(value json.RawMessage, answer string) (Body, store) {
		next := maps.Clone(s)
		next[key] = value
		return Body{"type": answer}, next
	}
	switch Text(request["type"]) {
	case `"read"`:
		if exists {
			return Body{"type": "read_ok", "value": old}, nil
		}
	case `"write"`:
		return set(request["value"], "write_ok")
	case `"cas"`:
		switch {
		case !exists && Text(request["create_if_not_exists"]) == "true", exists && Text(old) == Text(request["from"]):
			return set(request["to"], "cas_ok")
		case exists:
			return fail(preconditionFailed, "the value is "+Text(old)+", not "+Text(request["from"]))
		}
	default:
		return fail(notSupported, "a key-value store knows read, write and cas")
	}
	return fail(KeyDoesNotExist, "there is no key "+key)
}

// agrees reports whether the store has a key, with the same value as another store.
func (s store) agrees(other store, key string) bool {
	value, exists := s[key]
	return exists && Text(value) == Text(other[key])
}

// sequential returns a store whose answers may be as old as the last states that it keeps, but never
// older than the answers before to the same node. A request that changes nothing in an old state
// runs on that state, even if it is a write.
func sequential(chance *rand.Rand, kept int) service {
	states, first := []store{{}}, 0 // first is the number of the first state
	seen := map[string]int{}        // the number of the newest state that each node has seen
	return func(from string, request map[string]json.RawMessage) Body {
		oldest := max(seen[from]-first, 0)
		at := oldest + chance.IntN(len(states)-oldest)
		answer, next := states[at].apply(request)
		if next != nil && !states[at].agrees(next, Text(request["key"])) { // changes apply to the newest state
			at = len(states) - 1
			if answer, next = states[at].apply(request); next != nil {
				states = append(states, next)
				at++
			}
		}
		seen[from] = first + at
		if drop := len(states) - kept; drop > 0 {
			states, first = states[drop:], first+drop
		}
		return answer
	}
}

// lastWriteWins returns a store with two replicas, which exchange their values from time to time. The
// newest value wins.
func lastWriteWins(chance *rand.Rand) service {
	type replica struct {
		clock  int
		values store
		times  map[string]int // when each value was written
	}
	replicas := [2]replica{{0, store{}, map[string]int{}}, {0, store{}, map[string]int{}}}
	return func(_ string, request map[string]json.RawMessage) Body {
		from, to := &replicas[chance.IntN(2)], &replicas[chance.IntN(2)]
		for key, at := range from.times {
			if old, ok := to.times[key]; !ok || at > old {
				to.values[key], to.times[key] = from.values[key], at
			}
		}
		to.clock = max(to.clock, from.clock)
		r := &replicas[chance.IntN(2)]
		answer, next := r.values.apply(request)
		if next != nil {
			r.values, r.times[Text(request["key"])] = next, r.clock
			r.clock++
		}
		return answer
	}
}
