package workload

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/maelstrom"
)

// change changes the answers to one type of request.
func change(what string, do func(node string, request, answer object)) func(*shared, string, object, object) {
	return func(_ *shared, node string, request, answer object) {
		if request["type"] == what {
			do(node, request, answer)
		}
	}
}

func refuse(_ string, _, answer object) { answer["type"], answer["code"] = "error", 10 }

func ignore(_ string, _, answer object) { clear(answer) }

// nullAtFirst answers the first reads with null.
func nullAtFirst(s *shared, _ string, request, answer object) {
	if request["type"] != "read" {
		return
	}
	if s.spoilt++; s.spoilt < 10 {
		answer["value"] = nil
	}
}

func dropValues(s *shared, _ string, _, _ object) { s.values = nil }

func zeroForNull(_ string, _, answer object) {
	for _, step := range answer["txn"].([]any) {
		if s := step.([]any); s[2] == nil {
			s[2] = 0
		}
	}
}

func slowFinalPoll(_ string, request, answer object) {
	if len(request["offsets"].(object)) > 4 {
		clear(answer)
	}
}

func noCommits(_ string, request, answer object) {
	offsets := object{}
	for _, key := range request["keys"].([]any) {
		offsets[key.(string)] = -1
	}
	answer["offsets"] = offsets
}

// verdicts has nodes with the verdict that Maelstrom gives them. want is a part of the summary, the help
// or a note.
var verdicts = map[string]struct {
	workload string
	spoil    func(*shared, string, object, object)
	setting  string
	verdict  record.Result
	want     string
}{
	"0 for a key without a value": {"txn-rw-register", change("txn", zeroForNull), "", record.CheckPassed, "return null"},
	"null for a key without one":  {"lin-kv", nullAtFirst, "", record.CheckPassed, "all linearizable"},
	"a text for a number": {
		"lin-kv", often("value", func(*shared, any) any { return "1" }), "", record.CheckViolated, "not linearizable",
	},
	"null for a sum": {
		"g-counter", change("read", func(_ string, _, a object) { a["value"] = nil }), "", record.CheckViolated, "invalid: no read succeeded",
	},
	"an extra field in topology_ok": {
		"broadcast", change("topology", func(_ string, r, a object) { a["topology"] = r["topology"] }), "",
		record.CheckViolated, `topology_ok has an extra field "topology"`,
	},
	"a wrong type for topology_ok": {
		"broadcast", change("topology", func(_ string, _, a object) { a["type"] = "ok" }), "", record.CheckViolated, `not "topology_ok"`,
	},
	"no topology_ok": {"broadcast", change("topology", ignore), "", record.CheckViolated, "n0 did not accept its topology"},
	"topology without a client": {
		"broadcast", change("topology", func(node string, r, a object) {
			if node == "n2" {
				refuse(node, r, a)
			}
		}), "concurrency 1", record.CheckViolated, "n2 did not accept its topology",
	},
	"nodes that are never read": {"g-set", nil, "concurrency 1", record.CheckPassed, "no final read from n1 n2"},
	"a final poll is too slow":  {"kafka", change("poll", slowFinalPoll), "", record.CheckViolated, "within the timeout of 5s"},
	"no commit works":           {"kafka", change("commit_offsets", refuse), "", record.CheckViolated, "all commits failed"},
	"no committed offsets":      {"kafka", change("list_committed_offsets", refuse), "", record.CheckPassed, "no list_committed_offsets succeeded"},
	"-1 for no commit":          {"kafka", change("list_committed_offsets", noCommits), "", record.CheckPassed, "none lost"},
	"no room for large values":  {"broadcast", dropValues, "", record.CheckViolated, "at 0 in Maelstrom"},
	"rate 0":                    {"lin-kv", nil, "rate 0", record.CheckPassed, "nothing was checked"},
	"rate 0 with final reads":   {"g-counter", nil, "rate 0", record.CheckPassed, "every node reports 0"},
	"rate 0 without values":     {"broadcast", nil, "rate 0", record.Inconclusive, "no value was read"},
	"rate 0 with transactions":  {"txn-list-append", nil, "rate 0", record.Inconclusive, "nothing was checked"},
	"too low a rate":            {"echo", nil, "rate 0.00001", record.Inconclusive, "no request was sent"},
	"a model with a blind spot": {"txn-list-append", nil, "consistency-models PL-2,PL-CS", record.CheckPassed, "also forbids G-cursor"},
}

func TestVerdicts(t *testing.T) {
	t.Parallel()
	for name, test := range verdicts {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var more [][2]string
			if name, value, ok := strings.Cut(test.setting, " "); ok {
				more = append(more, [2]string{name, value})
			}
			r, notes := checkNodes(t, test.workload, test.spoil, more...)
			text := strings.Join(append(notes, said(r), r.Help, r.Basis), "\n")
			if r.Result != test.verdict || !strings.Contains(text, test.want) {
				t.Errorf("got %s and %q, want %s and %q", r.Result, text, test.verdict, test.want)
			}
		})
	}
}

// TestLostAtOneNode checks that the verdict does not depend on which node is read last, as it does in Maelstrom.
func TestLostAtOneNode(t *testing.T) {
	t.Parallel()
	for name, field := range map[string]string{"broadcast": "messages", "g-set": "value"} {
		for _, empty := range []string{"n0", "n1", "n2"} {
			for until, want := range map[time.Duration]record.FailureKind{time.Hour: lostValues, 22 * time.Second: ""} {
				withNodes(t, name, nil, func(l *lab) {
					l.lack(empty, field, until)
					v := l.run(name, [2]string{"rate", "10"})
					named := strings.Contains(strings.Join(v.Details, "\n"), empty+" did not")
					if v.Kind != want || named != (want != "") || want == "" && (v.Result != record.CheckPassed || v.Warnings != nil) {
						t.Errorf("%s: %s has no values for %s: got %s", name, empty, until, said(v))
					}
				})
			}
		}
	}
}

func TestInterruptedTopologyBlamesNobody(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := maelstrom.New(maelstrom.Config{Nodes: []string{"n0"}, Note: func(g record.Warning) { t.Error(g.Text) }})
		s, err := New("broadcast")
		if err != nil {
			t.Fatal(err)
		}
		ctx, stop := context.WithTimeout(t.Context(), time.Second)
		defer stop()
		if _, _, err := Run(ctx, newLab(w), w, Job{Settings: *s}); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("got the error %v, want that of the context", err)
		}
	})
}

func TestWrongSettings(t *testing.T) {
	t.Parallel()
	for _, test := range [][4]string{
		{"txn-list-append", "consistency-models", "serializable, repeatable-reads", `did you mean "repeatable-read"?`},
		{"txn-list-append", "consistency-models", "strict", "use a model such as"},
		{"txn-list-append", "consistency-models", ",", "use a model such as"},
		{"echo", "rate", "-1", "non-negative"},
		{Register, "rate", "0", "above 0"},
	} {
		s, err := New(test[0])
		if err != nil {
			t.Fatal(err)
		}
		if err := s.Set(test[1], test[2]); err == nil || !strings.Contains(err.Error(), test[3]) {
			t.Errorf("%q: got the error %v", test, err)
		}
	}
}

func TestCutCommandsThatPassedAreAvailable(t *testing.T) {
	t.Parallel()
	h := &history{ops: []*operation{
		{Operation: record.Operation{Outcome: record.OutcomeUnknown, PassedButCut: true}},
		{Operation: record.Operation{Outcome: record.OutcomeUnknown}},
	}}
	if got := h.successRate(); got != 0.5 {
		t.Errorf("got %v, want 0.5", got)
	}
}
