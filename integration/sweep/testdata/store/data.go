package main

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
)

// Maelstrom's error codes, with the type that they have after decoding.
const unavailable, missingKey, otherValue float64 = 11, 20, 22

func refusal(code float64) object { return object{"type": "error", "code": code, "text": "refused"} }

// workload decides what "add" and "read" mean.
var workload = os.Getenv("WORKLOAD")

// data is the state of a correct store.
type data struct {
	sum     float64
	set     []any
	keys    object
	logs    map[string][]any
	offsets object
}

func newData() *data {
	return &data{set: []any{}, keys: object{}, logs: map[string][]any{}, offsets: object{}}
}

func isWrite(body object) bool {
	switch body["type"] {
	case "generate", "broadcast", "add", "write", "cas", "send", "commit_offsets":
		return true
	case "txn":
		return slices.ContainsFunc(body["txn"].([]any), func(step any) bool { return step.([]any)[0] != "r" })
	}
	return false
}

// apply runs a request of any workload, and returns its answer.
func (d *data) apply(body object) object {
	key, answer := fmt.Sprint(body["key"]), object{"type": fmt.Sprint(body["type"], "_ok")}
	switch body["type"] {
	case "echo":
		answer["echo"] = body["echo"]
	case "generate":
		d.sum++
		answer["id"] = d.sum
	case "broadcast":
		d.set = append(d.set, body["message"])
	case "add":
		if delta, ok := body["delta"].(float64); ok {
			d.sum += delta
		} else {
			d.set = append(d.set, body["element"])
		}
	case "read":
		return d.read(key)
	case "write":
		d.keys[key] = body["value"]
	case "cas":
		if d.keys[key] != body["from"] {
			return refusal(otherValue)
		}
		d.keys[key] = body["to"]
	case "txn":
		answer["txn"] = d.transact(body["txn"].([]any))
	case "send":
		answer["offset"] = len(d.logs[key])
		d.logs[key] = append(d.logs[key], body["msg"])
	case "poll":
		answer["msgs"] = d.poll(body["offsets"].(object))
	case "commit_offsets":
		maps.Copy(d.offsets, body["offsets"].(object))
	case "list_committed_offsets":
		answer["offsets"] = d.offsets
	}
	return answer
}

func (d *data) read(key string) object {
	switch {
	case workload == "broadcast":
		return object{"type": "read_ok", "messages": d.set}
	case strings.HasSuffix(workload, "set"):
		return object{"type": "read_ok", "value": d.set}
	case strings.HasSuffix(workload, "counter"):
		return object{"type": "read_ok", "value": d.sum}
	case d.keys[key] == nil:
		return refusal(missingKey)
	}
	return object{"type": "read_ok", "value": d.keys[key]}
}

// transact runs the steps of a transaction, and returns them with what they have read.
func (d *data) transact(steps []any) (done []any) {
	for _, one := range steps {
		step := slices.Clone(one.([]any))
		switch key := fmt.Sprint(step[1]); step[0] {
		case "r":
			step[2] = d.keys[key]
		case "append":
			list, _ := d.keys[key].([]any)
			d.keys[key] = append(list, step[2])
		default:
			d.keys[key] = step[2]
		}
		done = append(done, step)
	}
	return done
}

func (d *data) poll(offsets object) map[string][]any {
	messages := map[string][]any{}
	for key, from := range offsets {
		for at := int(from.(float64)); at < len(d.logs[key]); at++ {
			messages[key] = append(messages[key], []any{at, d.logs[key][at]})
		}
	}
	return messages
}
