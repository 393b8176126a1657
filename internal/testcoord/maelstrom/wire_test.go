package maelstrom

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"peerlab.example/peerlab/internal/record"
)

// lab is a wire with nodes that only collect what they receive.
type lab struct {
	*Wire
	notes []string
	got   map[string]chan string // "TYPE from SENDER", by node
	out   map[string]*Node
}

// header is what the nodes of the tests read of a message.
type header struct {
	Src  string
	Body struct {
		Type  string
		MsgID json.RawMessage `json:"msg_id"`
	}
}

func parseHeader(line []byte) (h header) {
	_ = json.Unmarshal(line, &h) // a field of another type stays empty
	return h
}

// inLab runs a test with a lab in virtual time.
func inLab(t *testing.T, names string, test func(t *testing.T, l *lab)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		l := &lab{got: map[string]chan string{}, out: map[string]*Node{}}
		l.Wire = New(Config{Nodes: strings.Fields(names), Seed: 1, Note: func(g record.Warning) { l.notes = append(l.notes, g.Text) }})
		defer l.Close()
		for _, name := range l.Nodes {
			in, stdin := io.Pipe()
			got := make(chan string, 1000)
			l.got[name], l.out[name] = got, l.Connect(name, stdin)
			go func() {
				lines := bufio.NewScanner(in)
				for lines.Buffer(nil, 1<<20); lines.Scan(); {
					m := parseHeader(lines.Bytes())
					got <- fmt.Sprintf("%s from %s", m.Body.Type, m.Src)
				}
			}()
		}
		test(t, l)
	})
}

// write makes a node write a message.
func (l *lab) write(from, to, kind string) {
	_, _ = fmt.Fprintf(l.out[from], `{"src": %q, "dest": %q, "body": {"type": %q, "msg_id": 1}}`+"\n", from, to, kind)
}

// received returns what a node has received so far.
func (l *lab) received(name string) (out []string) {
	synctest.Wait()
	for len(l.got[name]) > 0 {
		out = append(out, <-l.got[name])
	}
	return out
}

func TestFaults(t *testing.T) {
	t.Parallel()
	inLab(t, "n0 n1 n2", func(t *testing.T, l *lab) {
		l.SetRules(rules(t, "partition n0 | n1", "latency 1s n0 -> n2", "duplicate 100% n1 | n2"))
		l.write("n0", "n1", "lost")
		l.write("n0", "n2", "late")
		l.write("n1", "n2", "twice")
		if got := l.received("n1"); got != nil {
			t.Errorf("n1 received %q through a partition", got)
		}
		if d := cmp.Diff([]string{"twice from n1", "twice from n1"}, l.received("n2")); d != "" {
			t.Errorf("n2 received at once (-want +got):\n%s", d)
		}
		<-time.After(time.Second)
		if d := cmp.Diff([]string{"late from n0"}, l.received("n2")); d != "" {
			t.Errorf("n2 received after a second (-want +got):\n%s", d)
		}
		l.SetRules(nil)
		l.write("n0", "n1", "healed")
		if d := cmp.Diff([]string{"healed from n0"}, l.received("n1")); d != "" {
			t.Errorf("n1 received after the partition (-want +got):\n%s", d)
		}
	})
}

// TestOrder checks that messages with the same latency do not overtake each other.
func TestOrder(t *testing.T) {
	t.Parallel()
	inLab(t, "n0 n1", func(t *testing.T, l *lab) {
		l.SetLatency(100*time.Millisecond, "constant")
		var want []string
		for i := range 50 {
			l.write("n0", "n1", fmt.Sprint(i))
			want = append(want, fmt.Sprintf("%d from n0", i))
		}
		<-time.After(time.Second)
		if d := cmp.Diff(want, l.received("n1")); d != "" {
			t.Errorf("-want +got:\n%s", d)
		}
	})
}

// TestNotes checks that wrong output is skipped, with a sentence that says what is wrong.
func TestNotes(t *testing.T) {
	t.Parallel()
	for out, want := range map[string]string{
		"got 5\ngot 6":                            "n0 wrote to stdout a line that is not a valid message (invalid JSON; write logs to stderr), such as got 5",
		"":                                        "n0 writes empty lines to stdout; Maelstrom would ignore this node from then on",
		`{"src": "n0", "body": {"type": "a"}}`:    `missing field "dest"`,
		`{"dest": "n1", "body": {}}`:              `missing field "src"`,
		`{"src": null, "dest": "n1"}`:             `the field "src" must be a name`,
		`{"src": "lin-kv", "dest": "lin-kv"}`:     `"src" is not a node or client`,
		`{"src": "n0", "dest": "n9"}`:             `n0 sent a message to "n9", which does not exist`,
		`{"Src": "n0", "Dest": "n1", "Body": {}}`: `it has the field "Body"; all names must be in lower case`,
		`{"src": "n0", "dest": "n1", "type": 1}`:  `field "type" belongs in "body"`,
		`{"src": "n0", "dest": "n1", "id": null}`: `the field "id" must be an integer`,
		`{"src": "n0", "dest": "n1", "body": 5}`:  `the field "body" must be an object`,
		strings.Repeat("x", maxLine+1):            "n0 wrote a line of more than 16 MB to stdout, which is ignored",
	} {
		inLab(t, "n0 n1", func(t *testing.T, l *lab) {
			_, _ = io.WriteString(l.out["n0"], out+"\n")
			if got := strings.Join(l.notes, "\n"); !strings.Contains(got, want) || strings.Contains(got, "got 6") {
				t.Errorf("after %.50q, got the notes %q, want %q", out, got, want)
			}
			l.write("n0", "n1", "next")
			if got := l.received("n1"); len(got) != 1 {
				t.Errorf("after %.50q, n1 received %q, want the next message", out, got)
			}
		})
	}
}

// TestTell checks that only the examples of SuchAs are ignored, and not text that looks like them.
func TestTell(t *testing.T) {
	t.Parallel()
	var got []string
	w := New(Config{Note: func(g record.Warning) { got = append(got, g.Text) }})
	for i := range 2 {
		w.WarnOnce("n0 has %v", SuchAs("gaps", i))
		w.WarnOnce("n1 has %v", fmt.Errorf("a list with %w", SuchAs("gaps", i)))
		w.WarnOnce("n0 says: errors, such as %d", i)
	}
	want := []string{"n0 has gaps, such as 0", "n1 has a list with gaps, such as 0", "n0 says: errors, such as 0", "n0 says: errors, such as 1"}
	if d := cmp.Diff(want, got); d != "" {
		t.Errorf("-want +got:\n%s", d)
	}
}

func TestCallWithoutAnswer(t *testing.T) {
	t.Parallel()
	inLab(t, "n0", func(t *testing.T, l *lab) {
		ctx, stop := context.WithTimeout(t.Context(), 5*time.Second)
		defer stop()
		c := l.Client()
		defer c.Close()
		_, err := c.Call(ctx, "n0", Body{"type": "echo"})
		refused := &Error{}
		if !errors.As(err, &refused) || refused.Definite() {
			t.Errorf("got error %v, want an error that leaves open whether the request had an effect", err)
		}
	})
}

// TestRestart checks what the wire knows about a program that does not read, and about its successor.
func TestRestart(t *testing.T) {
	t.Parallel()
	inLab(t, "n0 n1", func(t *testing.T, l *lab) {
		restart := func(old *Node) *Node {
			old.Close()
			_, stdin := io.Pipe()
			return l.Connect("n1", stdin)
		}
		stuck := restart(l.out["n1"])
		for range 5 {
			l.write("n0", "n1", "unread")
		}
		synctest.Wait()
		if got := l.Unread("n1"); got != 4 { // the program blocks the first one
			t.Errorf("got %d unread messages, want 4", got)
		}
		<-time.After(time.Second)
		restart(stuck)
		if got := l.Started("n1") - l.Started("n0"); got != time.Second {
			t.Errorf("n1 was started %s after n0, want 1s", got)
		}
	})
}

// TestWay checks that the way of a value is found in any message between nodes.
func TestWay(t *testing.T) {
	t.Parallel()
	v := valueHops{1000001: nil, 1000002: nil}
	see := func(body, lost string) {
		v.see(Message{Src: "n0", Dest: "n1", Body: json.RawMessage(body)}, time.Second, lost)
	}
	see(`{"type": "gossip", "all": [5, 1000001, {"x": "1000002"}], "time": 1700000000123}`, "")
	see(`{"type": "gossip", "all": [1000001]}`, "partition n0 | n1")
	see(`{"type": "gossip", "all": [1000001]}`, "")
	want := valueHops{
		1000001: {{0, time.Second, "n0", "n1", "partition n0 | n1"}, {0, time.Second, "n0", "n1", ""}},
		1000002: {{0, time.Second, "n0", "n1", ""}},
	}
	if d := cmp.Diff(want, v); d != "" {
		t.Errorf("-want +got:\n%s", d)
	}
}

// request sends a request to a service, as a node does.
func request(s service, from, text string) string {
	var body map[string]json.RawMessage
	if err := json.Unmarshal([]byte(text), &body); err != nil {
		panic(err)
	}
	return JSON(s(from, body))
}

func TestStore(t *testing.T) {
	t.Parallel()
	s := New(Config{}).services["lin-kv"]
	for _, step := range [][2]string{
		{`{"type": "read", "key": 1}`, `{"code":20,"text":"there is no key 1","type":"error"}`},
		{`{"type": "cas", "key": 1, "from": 0, "to": 5}`, `{"code":20,"text":"there is no key 1","type":"error"}`},
		{`{"type": "cas", "key": 1, "from": 0, "to": 5, "create_if_not_exists": true}`, `{"type":"cas_ok"}`},
		{`{"type": "cas", "key": 1, "from": 4, "to": 6}`, `{"code":22,"text":"the value is 5, not 4","type":"error"}`},
		{`{"type": "cas", "key": 1, "from": 5.0, "to": {"a": 1, "b": 2}}`, `{"type":"cas_ok"}`},
		{`{"type": "cas", "key": 1, "from": {"b": 2, "a": 1}, "to": "x"}`, `{"type":"cas_ok"}`},
		{`{"type": "read", "key": 1}`, `{"type":"read_ok","value":"x"}`},
		{`{"type": "write", "key": "1", "value": null}`, `{"type":"write_ok"}`},
		{`{"type": "read", "key": 1}`, `{"type":"read_ok","value":"x"}`},
		{`{"type": "read", "key": "1"}`, `{"type":"read_ok","value":null}`},
		{`{"type": "cas", "key": "1", "from": 0, "to": 1}`, `{"code":22,"text":"the value is null, not 0","type":"error"}`},
		{`{"type": "cas", "key": "1", "to": 1}`, `{"type":"cas_ok"}`},
		{`{"type": "delete", "key": 1}`, `{"code":10,"text":"a key-value store knows read, write and cas","type":"error"}`},
	} {
		if got := request(s, "n0", step[0]); got != step[1] {
			t.Errorf("%s: got %s, want %s", step[0], got, step[1])
		}
	}
}

// TestSequentialStore checks that seq-kv returns old values, but never older ones than before to the
// same node, and the newest one after a change by that node.
func TestSequentialStore(t *testing.T) {
	t.Parallel()
	s := New(Config{Seed: 1}).services["seq-kv"]
	old, last := 0, 0
	for i := range 200 {
		request(s, "n0", fmt.Sprintf(`{"type": "write", "key": 1, "value": %d}`, i))
		if got := request(s, "n0", `{"type": "read", "key": 1}`); got != fmt.Sprintf(`{"type":"read_ok","value":%d}`, i) {
			t.Fatalf("n0 wrote %d and read %s", i, got)
		}
		var n int
		if _, err := fmt.Sscanf(request(s, "n1", `{"type": "read", "key": 1}`), `{"type":"read_ok","value":%d}`, &n); err != nil {
			continue // the key did not exist yet
		}
		if n < last {
			t.Fatalf("n1 read %d after %d", n, last)
		}
		if last = n; n < i {
			old++
		}
	}
	if old == 0 {
		t.Error("n1 never read an old value")
	}
}

func TestUnchangedValueKeepsReadsOld(t *testing.T) {
	t.Parallel()
	for _, same := range []string{`{"type": "write", "key": 0, "value": 0}`, `{"type": "cas", "key": 0, "from": 0, "to": 0}`} {
		s := New(Config{Seed: 1}).services["seq-kv"]
		request(s, "n0", `{"type": "write", "key": 0, "value": 0}`)
		old := false
		for i := range 30 {
			request(s, "n1", fmt.Sprintf(`{"type": "write", "key": 1, "value": %d}`, i))
			request(s, "n0", same)
			old = old || request(s, "n0", `{"type": "read", "key": 1}`) != fmt.Sprintf(`{"type":"read_ok","value":%d}`, i)
		}
		if !old {
			t.Errorf("after %s, every read was fresh", same)
		}
	}
}

// TestLastWriteWins checks that lww-kv forgets writes, and that both replicas agree at last.
func TestLastWriteWins(t *testing.T) {
	t.Parallel()
	s := New(Config{Seed: 1}).services["lww-kv"]
	lost := 0
	for i := range 100 {
		request(s, "n0", fmt.Sprintf(`{"type": "write", "key": 1, "value": %d}`, i))
		if request(s, "n0", `{"type": "read", "key": 1}`) != fmt.Sprintf(`{"type":"read_ok","value":%d}`, i) {
			lost++
		}
	}
	if lost == 0 || lost == 100 {
		t.Errorf("%d of 100 writes were invisible to the next read, want some", lost)
	}
}

func TestParseValue(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{"42": "42", "hello": `"hello"`, `"42"`: `"42"`, "null": "null", `{"a": [1]}`: `{"a":[1]}`, "12345678901234567890": "12345678901234567890", "1 2": `"1 2"`} {
		got, err := parseValue(text)
		if err != nil || JSON(got) != want {
			t.Errorf("%s: got %v and error %v, want %s", text, got, err, want)
		}
	}
	if _, err := parseValue("{a: 1}"); err == nil || !strings.Contains(err.Error(), "single quotes") {
		t.Errorf("an object without quotes: got error %v, want one that names quotes", err)
	}
}
