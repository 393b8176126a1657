package interp

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"

	"peerlab.example/peerlab/internal/testcoord/crew"
	"peerlab.example/peerlab/internal/testcoord/maelstrom"
)

// object is a JSON object.
type object = map[string]any

// Exec runs the actor as a node or client for the workload in its first argument.
func (a *actor) Exec(_ context.Context, c crew.Command) (crew.Process, error) {
	if a.name == idleServer {
		context.AfterFunc(a.life, func() { close(a.done) })
		return a, nil
	}
	in, stdin := io.Pipe()
	out := json.NewEncoder(c.Connect(stdin))
	context.AfterFunc(a.life, func() { _ = in.Close() })
	go func() {
		defer close(a.done)
		for lines := bufio.NewScanner(in); lines.Scan(); {
			var m struct {
				Src  string
				Body object
			}
			if json.Unmarshal(lines.Bytes(), &m) == nil && a.works() && !a.mute.Load() {
				body := a.serve(c.Args[0], m.Body)
				body["in_reply_to"] = m.Body["msg_id"]
				_ = out.Encode(object{"src": a.name, "dest": m.Src, "body": body})
			}
		}
	}()
	return a, nil
}

// serve answers a request to a node.
func (a *actor) serve(workload string, request object) object {
	a.stage.mu.Lock()
	defer a.stage.mu.Unlock()
	switch what, s := request["type"], a.state.Load(); {
	case what == "init" || what == "topology":
		return object{"type": fmt.Sprint(what, "_ok")}
	case s == nil || a.fails.Load():
		return refusal(11)
	case s.yes:
		return a.stage.memory.answer(workload, request)
	}
	delete(request, "echo")
	return newNodeMemory().answer(workload, request)
}

func refusal(code int) object { return object{"type": "error", "code": code, "text": "no"} }

// nodeMemory has the data of all workloads. Nodes that share one are right.
type nodeMemory struct {
	sum     float64
	values  []any
	keys    object
	logs    map[string][]any
	offsets object
}

func newNodeMemory() *nodeMemory {
	return &nodeMemory{values: []any{}, keys: object{}, logs: map[string][]any{}, offsets: object{}}
}

func (m *nodeMemory) answer(workload string, request object) object {
	key, out := fmt.Sprint(request["key"]), object{"type": fmt.Sprint(request["type"], "_ok")}
	switch workload + " " + request["type"].(string) {
	case "echo echo":
		out["echo"] = fmt.Sprint(request["echo"])
	case "unique-ids generate":
		m.sum++
		out["id"] = m.sum
	case "broadcast broadcast":
		m.values = append(m.values, request["message"])
	case "broadcast read":
		out["messages"] = m.values
	case "g-set add":
		m.values = append(m.values, request["element"])
	case "g-set read":
		out["value"] = m.values
	case "g-counter add", "pn-counter add":
		m.sum += request["delta"].(float64)
	case "g-counter read", "pn-counter read":
		out["value"] = m.sum
	case "lin-kv read":
		if out["value"] = m.keys[key]; m.keys[key] == nil {
			return refusal(maelstrom.KeyDoesNotExist)
		}
	case "lin-kv write":
		m.keys[key] = request["value"]
	case "lin-kv cas":
		if m.keys[key] != request["from"] {
			return refusal(22)
		}
		m.keys[key] = request["to"]
	case "txn-list-append txn", "txn-rw-register txn":
		out["txn"] = m.transact(request["txn"].([]any))
	default:
		m.kafka(key, request, out)
	}
	return out
}

// transact runs the steps of a transaction, and fills in what they read.
func (m *nodeMemory) transact(steps []any) []any {
	for _, one := range steps {
		step := one.([]any)
		switch key := fmt.Sprint(step[1]); step[0] {
		case "r":
			step[2] = m.keys[key]
		case "append":
			list, _ := m.keys[key].([]any)
			m.keys[key] = append(slices.Clip(list), step[2])
		default:
			m.keys[key] = step[2]
		}
	}
	return steps
}

func (m *nodeMemory) kafka(key string, request, out object) {
	offsets, _ := request["offsets"].(object)
	switch request["type"] {
	case "send":
		out["offset"], m.logs[key] = len(m.logs[key]), append(m.logs[key], request["msg"])
	case "poll":
		messages := map[string][][]any{}
		for key, from := range offsets {
			for at := int(from.(float64)); at < len(m.logs[key]); at++ {
				messages[key] = append(messages[key], []any{at, m.logs[key][at]})
			}
		}
		out["msgs"] = messages
	case "commit_offsets":
		maps.Copy(m.offsets, offsets)
	case "list_committed_offsets":
		out["offsets"] = maps.Clone(m.offsets)
	}
}
