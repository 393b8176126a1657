package workload

import (
	"fmt"
	"maps"
	"strings"
	"sync"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/record"
)

// object is a JSON object.
type object = map[string]any

// shared is the memory of all nodes of a test. So they are always right, unless spoil changes an
// answer.
type shared struct {
	mu     sync.Mutex
	ids    int
	values []any
	sum    float64
	keys   map[string]any
	logs   map[string][]any
	marks  map[string]any
	spoil  func(s *shared, node string, request, answer object)
	spoilt int
}

// answer answers a request of any workload.
func (s *shared) answer(node string, request object) object {
	s.mu.Lock()
	defer s.mu.Unlock()
	key := fmt.Sprint(request["key"])
	out := object{"type": fmt.Sprint(request["type"], "_ok"), "in_reply_to": request["msg_id"]}
	switch request["type"] {
	case "echo":
		out["echo"] = request["echo"]
	case "generate":
		s.ids++
		out["id"] = s.ids
	case "broadcast":
		s.values = append(s.values, request["message"])
	case "add":
		if delta, ok := request["delta"].(float64); ok {
			s.sum += delta
		} else {
			s.values = append(s.values, request["element"])
		}
	case "write":
		s.keys[key] = request["value"]
	case "cas":
		if s.keys[key] != request["from"] {
			out["type"], out["code"], out["text"] = "error", 22, "another value"
			break
		}
		s.keys[key] = request["to"]
	case "txn":
		out["txn"] = s.transact(request["txn"].([]any))
	case "send":
		s.logs[key] = append(s.logs[key], request["msg"])
		out["offset"] = len(s.logs[key]) - 1
	case "poll":
		msgs := object{}
		for key, from := range request["offsets"].(object) {
			pairs := []any{}
			for at := int(from.(float64)); at < len(s.logs[key]); at++ {
				pairs = append(pairs, []any{at, s.logs[key][at]})
			}
			msgs[key] = pairs
		}
		out["msgs"] = msgs
	case "commit_offsets":
		maps.Copy(s.marks, request["offsets"].(object))
	case "list_committed_offsets":
		out["offsets"] = maps.Clone(s.marks) // the caller encodes it without the lock
	}
	if s.spoil != nil {
		s.spoil(s, node, request, out)
	}
	return out
}

// transact runs the steps of a transaction.
func (s *shared) transact(steps []any) []any {
	out := make([]any, len(steps))
	for i, step := range steps {
		f, key, value := step.([]any)[0], fmt.Sprint(step.([]any)[1]), step.([]any)[2]
		switch f {
		case "r":
			value = s.keys[key]
		case "append":
			list, _ := s.keys[key].([]any)
			s.keys[key] = append(list[:len(list):len(list)], value)
		default:
			s.keys[key] = value
		}
		out[i] = []any{f, step.([]any)[1], value}
	}
	return out
}

// read adds the field that a read needs, which depends on the workload.
func (s *shared) read(workload, node string, request, answer object) object {
	if request["type"] != "read" {
		return answer
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	switch workload {
	case "broadcast":
		answer["messages"] = append([]any{}, s.values...)
	case "g-set":
		answer["value"] = append([]any{}, s.values...)
	case "lin-kv":
		value, ok := s.keys[fmt.Sprint(request["key"])]
		if !ok {
			return object{"type": "error", "code": 20, "text": "no such key", "in_reply_to": request["msg_id"]}
		}
		answer["value"] = value
	default:
		answer["value"] = s.sum
	}
	if s.spoil != nil {
		s.spoil(s, node, request, answer)
	}
	return answer
}

// checkNodes runs a workload with three nodes as Maelstrom would, and returns the verdict and the notes.
// more has further settings. An answer without fields is not sent.
func checkNodes(
	t *testing.T, name string, spoil func(s *shared, node string, request, answer object),
	more ...[2]string,
) (result record.Verdict, notes []string) {
	t.Helper()
	withNodes(t, name, spoil, func(l *lab) { result, notes = l.run(name, more...), l.notes })
	return result, notes
}

// TestValid checks that nodes without a mistake are valid.
func TestValid(t *testing.T) {
	t.Parallel()
	for _, name := range Names() {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r, notes := checkNodes(t, name, nil)
			if r.Result != record.CheckPassed || len(notes) > 0 {
				t.Errorf("got %+v and the notes %q, want a valid run without notes", r, notes)
			}
		})
	}
}

// often changes a field in every seventh answer that has it.
func often(field string, change func(s *shared, old any) any) func(*shared, string, object, object) {
	return func(s *shared, _ string, _, answer object) {
		if answer[field] == nil {
			return
		}
		if s.spoilt++; s.spoilt%7 == 0 {
			answer[field] = change(s, answer[field])
		}
	}
}

// TestInvalid checks that each workload finds a typical mistake, and explains it.
func TestInvalid(t *testing.T) {
	t.Parallel()
	shorter := func(_ *shared, old any) any {
		list := old.([]any)
		return list[:len(list)/2]
	}
	for name, test := range map[string]struct {
		spoil func(*shared, string, object, object)
		want  string
	}{
		"echo":       {often("echo", func(*shared, any) any { return "something else" }), "answered"},
		"unique-ids": {often("id", func(*shared, any) any { return 1 }), "are duplicates"},
		"broadcast": {func(s *shared, _ string, request, _ object) {
			if request["type"] == "broadcast" && len(s.values) > 20 {
				s.values = s.values[:20]
			}
		}, "were lost"},
		"g-set": {func(s *shared, _ string, request, _ object) {
			if request["type"] == "add" && len(s.values) > 20 {
				s.values = s.values[:20]
			}
		}, "were lost"},
		"g-counter":       {often("value", func(_ *shared, old any) any { return old.(float64) + 1000 }), "final reads are wrong"},
		"pn-counter":      {often("value", func(_ *shared, old any) any { return old.(float64) - 1000 }), "final reads are wrong"},
		"lin-kv":          {often("value", func(_ *shared, old any) any { return old.(float64) + 5 }), "is not linearizable"},
		"kafka":           {often("offset", func(_ *shared, old any) any { return old.(int) + 1 }), "offset"},
		"txn-list-append": {often("txn", func(_ *shared, old any) any { return spoilReads(old, shorter) }), "the history violates"},
		"txn-rw-register": {often("txn", func(_ *shared, old any) any { return spoilReads(old, func(*shared, any) any { return 1 << 40 }) }), "the history violates"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r, _ := checkNodes(t, name, test.spoil)
			if r.Result != record.CheckViolated || !strings.Contains(r.Summary, test.want) {
				t.Errorf("got %+v, want an invalid run with %q", r, test.want)
			}
			if test.want == "were lost" || name == "lin-kv" {
				if r.Evidence == nil || len(r.Evidence.Operations) == 0 || !strings.HasPrefix(r.Evidence.Operations[0].Line, "{") {
					t.Errorf("got the evidence %+v, want operations as they were recorded", r.Evidence)
				}
			}
		})
	}
}

// spoilReads changes what a transaction has read.
func spoilReads(txn any, change func(*shared, any) any) any {
	var out []any
	for _, step := range txn.([]any) {
		s := append([]any{}, step.([]any)...)
		if s[0] == "r" && s[2] != nil {
			s[2] = change(nil, s[2])
		}
		out = append(out, s)
	}
	return out
}

// TestAdvice checks that the help for an invalid run names its cause, and is absent if that is unknown.
func TestAdvice(t *testing.T) {
	t.Parallel()
	add := func(request object) bool { return request["type"] == "add" }
	for name, test := range map[string]struct {
		workload string
		spoil    func(*shared, string, object, object)
		want     string
	}{
		"a node removes values": {"g-set", func(s *shared, _ string, request, _ object) {
			if add(request) && len(s.values) > 20 {
				s.values = s.values[:10]
			}
		}, ""},
		"nodes that do not share": {"g-counter", func(s *shared, node string, request, _ object) {
			if add(request) && node == "n0" {
				s.sum -= request["delta"].(float64)
			}
		}, "never share their sums"},
		"polls after the offset": {"kafka", func(_ *shared, _ string, request, answer object) {
			msgs, _ := answer["msgs"].(object)
			for key, all := range msgs {
				if pairs := all.([]any); len(pairs) > 0 {
					msgs[key] = pairs[1:]
				}
			}
		}, "return all messages from the given offset on"},
		"a transaction that reads its future": {"txn-list-append", often("txn", func(_ *shared, old any) any {
			return spoilReads(old, func(_ *shared, list any) any { return append([]any{1 << 30}, list.([]any)...) })
		}), "apply a transaction's writes atomically"},
		"two messages at an offset": {"kafka", often("offset", func(_ *shared, old any) any { return old.(int) + 1 }), "serialize the appends to each log through one node"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r, _ := checkNodes(t, test.workload, test.spoil)
			if r.Result != record.CheckViolated || !strings.Contains(r.Help, test.want) || test.want == "" && r.Help != "" {
				t.Errorf("got %+v, want an invalid run and the help %q", r, test.want)
			}
		})
	}
}

// TestMistakes checks the sentence for each common mistake in answers.
func TestMistakes(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		spoil func(*shared, string, object, object)
		want  string
	}{
		"extra field": {func(_ *shared, _ string, request, answer object) {
			answer["echo"], answer["msg_id"], answer["extra"] = request["echo"], 5, 1
		}, `extra field "extra"`},
		"request":       {func(_ *shared, _ string, _, answer object) { answer["type"] = "echo" }, `the answer has the type "echo", not "echo_ok"`},
		"missing field": {func(_ *shared, _ string, _, answer object) { delete(answer, "echo") }, `needs the field "echo"`},
		"upper case": {func(_ *shared, _ string, _, answer object) {
			answer["Type"] = answer["type"]
			delete(answer, "type")
		}, "must be in lower case"},
		"error without a code": {func(_ *shared, _ string, _, answer object) {
			clear(answer)
			answer["type"], answer["in_reply_to"] = "error", 1
		}, "an error without a valid code"},
		"no reply": {func(_ *shared, _ string, _, answer object) { delete(answer, "in_reply_to") }, `without the field "in_reply_to"`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r, notes := checkNodes(t, "echo", test.spoil)
			if r.Result != record.CheckViolated || !strings.Contains(strings.Join(notes, "\n"), test.want) {
				t.Errorf("got %+v and the notes %q, want an invalid run and %q", r, notes, test.want)
			}
		})
	}
}

// TestForgottenKeys checks that a node which forgets a key is valid, as for Maelstrom, but gets a note.
func TestForgottenKeys(t *testing.T) {
	t.Parallel()
	r, notes := checkNodes(t, "lin-kv", func(s *shared, _ string, _, _ object) {
		if s.spoilt++; s.spoilt%40 == 0 {
			clear(s.keys)
		}
	})
	if r.Result != record.CheckPassed || !strings.Contains(strings.Join(notes, "\n"), "a write was lost") {
		t.Errorf("got %+v and the notes %q, want a valid run with a note", r, notes)
	}
}

// TestOperationsHaveAnOrder runs where no time passes between an answer and the next request. With equal times,
// the two would count as concurrent, and a read of an old value would pass.
func TestOperationsHaveAnOrder(t *testing.T) {
	t.Parallel()
	withNodes(t, "lin-kv", nil, func(l *lab) {
		l.run("lin-kv")
		seen := map[time.Duration]bool{}
		for _, o := range l.Record().Operations {
			if seen[o.Start] || seen[o.End] || o.End <= o.Start {
				l.t.Fatalf("%s shares a time with another start or end", o)
			}
			seen[o.Start], seen[o.End] = true, true
		}
	})
}
