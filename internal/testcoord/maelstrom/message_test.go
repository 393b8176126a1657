package maelstrom

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
)

func TestAnyBodyBetweenNodes(t *testing.T) {
	t.Parallel()
	inLab(t, "n0 n1", func(t *testing.T, l *lab) {
		for _, body := range []string{`{"msg_id": "a-1", "in_reply_to": [1]}`, `{"type": 5}`, `{"Type": ""}`, `{}`, `null`} {
			_, _ = fmt.Fprintf(l.out["n0"], `{"id": 7, "src": "n0", "dest": "n1", "body": %s}`+"\n", body)
			if got := l.received("n1"); len(got) != 1 || l.notes != nil {
				t.Errorf("%s: n1 received %q with the notes %q, want one message and no note", body, got, l.notes)
			}
		}
	})
}

// TestAnswers checks what a client makes of an answer: its error, and the notes.
func TestAnswers(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct{ request, answer, want string }{
		{"a", `"type": "a_ok", "in_reply_to": 1, "msg_id": 18446744073709551615`, "<nil> []"},
		{"a", `"type": "a_ok", "in_reply_to": 1, "msg_id": null`, `"msg_id" that is no integer, such as null`},
		{"a", `"type": "a_ok", "in_reply_to": 1, "msg_id": "1"`, `"msg_id" that is no integer, such as "1"`},
		{"init", `"type": "init_ok", "in_reply_to": 1, "msg_id": null`, "<nil> []"},
		{"a", `"type": "a_ok", "in_reply_to": "1"`, `non-integer "in_reply_to"`},
		{"a", `"type": "a_ok", "in_reply_to": 1.0`, `non-integer "in_reply_to"`},
		{"a", `"type": "a_ok", "In_Reply_To": 1`, `without the field "in_reply_to"`},
		{"a", `"Type": "a_ok", "in_reply_to": 1`, "must be in lower case"},
		{"a", `"in_reply_to": 1`, `needs the field "type"`},
		{"a", `"type": "error", "in_reply_to": 1, "code": 11, "text": [1], "msg_id": null`, "error 11: [1]"},
		{"a", `"type": "error", "in_reply_to": 1, "Code": 11`, "without a valid code"},
	} {
		inLab(t, "n0", func(t *testing.T, l *lab) {
			ctx, stop := context.WithTimeout(t.Context(), time.Second)
			defer stop()
			c := l.Client()
			_, _ = fmt.Fprintf(l.out["n0"], `{"src": "n0", "dest": "c0", "body": {%s}}`+"\n", tt.answer)
			_, err := c.Call(ctx, "n0", Body{"type": tt.request})
			if got := fmt.Sprint(err, l.notes); !strings.Contains(got, tt.want) {
				t.Errorf("%s: got %s, want %s", tt.answer, got, tt.want)
			}
		})
	}
}

// startAnswering connects a program as n0. It answers clients, and adds all that it reads to got.
func startAnswering(w *Wire, got *[]string) *Node {
	in, stdin := io.Pipe()
	n := w.Connect("n0", stdin)
	go func() {
		for lines := bufio.NewScanner(in); lines.Scan(); {
			var m struct {
				Src  string
				Body Body
			}
			_ = json.Unmarshal(lines.Bytes(), &m)
			*got = append(*got, fmt.Sprint(m.Body["type"], " ", m.Body["topology"]))
			answer := Body{"type": fmt.Sprint(m.Body["type"], "_ok"), "in_reply_to": m.Body["msg_id"]}
			_, _ = fmt.Fprintln(n, JSON(Body{"src": "n0", "dest": m.Src, "body": answer}))
		}
	}()
	return n
}

func TestOrderAfterRestart(t *testing.T) {
	t.Parallel()
	for topologies, want := range map[string][]string{
		"":        {"init <nil>", "gossip <nil>", "read <nil>"},
		"old new": {"init <nil>", "gossip <nil>", "topology new", "read <nil>"},
	} {
		inLab(t, "n0 n1", func(t *testing.T, l *lab) {
			check := func(err error) {
				if err != nil {
					t.Error(err)
				}
			}
			call := func(request Body) {
				_, err := l.Client().Call(t.Context(), "n0", request)
				check(err)
			}
			l.out["n0"].Close()
			first := startAnswering(l.Wire, new([]string))
			check(l.Init(t.Context(), "n0"))
			for name := range strings.FieldsSeq(topologies) {
				call(Body{"type": "topology", "topology": name})
			}
			first.Close()
			var got []string
			startAnswering(l.Wire, &got)
			go call(Body{"type": "read"})
			synctest.Wait()
			l.write("n1", "n0", "gossip")
			check(l.Init(t.Context(), "n0"))
			synctest.Wait()
			if d := cmp.Diff(want, got); d != "" {
				t.Errorf("-want +got:\n%s", d)
			}
		})
	}
}

// FuzzRead checks that a message can be passed on unchanged, and that clients and services cope with it.
func FuzzRead(f *testing.F) {
	for _, body := range []string{
		`{"type": "echo_ok", "in_reply_to": 1, "msg_id": null}`, `{"type": "error", "code": 11, "text": 5}`,
		`{"type": "cas", "key": [1], "to": 1e999, "create_if_not_exists": true}`, `{"type": "write"}`,
		`null`, `"text"`, `{}, "Src": 1`, `{}, "id": -0`, "{\"\xff\": \"\\ud800\"}", `{`,
	} {
		f.Add([]byte(`{"src": "n0", "dest": "n1", "body": ` + body + `}`))
	}
	f.Add([]byte("{\"src\": \"n\xff\", \"dest\": \"\\u006e1\"}"))
	f.Fuzz(func(t *testing.T, line []byte) {
		m, err := parseMessage(line)
		if err != nil {
			return
		}
		again, err := parseMessage([]byte(JSON(m)))
		if err != nil || JSON(again) != JSON(m) || strings.Contains(JSON(m), "\n") {
			t.Fatalf("%s is passed on as %s, which reads as %s with error %v", line, JSON(m), JSON(again), err)
		}
		var a Answer
		if err := json.Unmarshal(m.Body, &a); err != nil || a == nil {
			t.Fatalf("the body %s is no object: %v", m.Body, err)
		}
		_, _ = a.check(Body{"type": "echo"})
		for _, s := range New(Config{}).services {
			request(s, m.Src, string(m.Body))
		}
	})
}
