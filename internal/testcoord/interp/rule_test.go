package interp

import (
	"context"
	"slices"
	"strings"
	"testing"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/crew"
)

// ruleCase is a suite for alice, bob and carol, with " / " between its lines. It must pass if want is
// nil, and otherwise fail with these texts in its output.
type ruleCase struct {
	src   string
	want  []string
	empty bool
}

func says(texts ...string) []string { return texts }

func runRules(t *testing.T, cases map[string]ruleCase) {
	t.Helper()
	for name, tt := range cases {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			src := "peers alice bob carol\n" + strings.ReplaceAll(tt.src, " / ", "\n") + "\n"
			var opt testOptions
			opt.Faults = &kernel{} // fake peers have no events about faults
			l, r, err := runSuite(t, src, opt, nil)
			if err != nil || r.OK() != (tt.want == nil) {
				t.Fatalf("passed %v, error %v\n%s", r.OK(), err, l.out.String())
			}
			wantOutput(t, l, tt.want...)
			if failed := r.Failures(); len(failed) > 0 && failed[0].OnlyInconclusive != tt.empty {
				t.Errorf("Empty is %v, want %v\n%s", failed[0].OnlyInconclusive, tt.empty, l.out.String())
			}
		})
	}
}

func TestExpectCount(t *testing.T) {
	t.Parallel()
	runRules(t, map[string]ruleCase{
		"waits, and names the peer": {src: "bob become leader 2s / expect 1 of all answer role = leader as l / expect $l = bob / $l noop"},
		"spellings": {src: `bob become leader / expect 1 of all answer "role" = leader / expect exactly 1 of all role = leader` +
			` / expect 1 of all role output ~ /^lead/ / expect 1 of all status json role = leader` +
			` / expect 2 of all result of role != leader / expect 1 of all agree = leader` +
			` / all role / expect 1 of all output = leader / expect 3 of all status json name = $SELF`},
		"metrics and members": {src: "alice,bob init / alice msg x / expect 1 of all metric heard_total > 0 as h / expect $h = bob" +
			" / expect at least 2 of all members alive = 2 / expect 0 of alice,bob members alive = 3"},
		"a count in a variable": {src: "n = 2 / all !bob become leader / expect $n of all role = leader as l / expect $l = alice,carol"},
		"too many": {
			src:  "alice,bob become leader / expect 1 of all within 1s role = leader",
			want: says("timed out after 1s; alice and bob had role = leader", `seen    alice  got "leader", since 0.000 s`),
		},
		"a value changes, and the condition stays false": {
			src:  "bob become tired 1s / expect 1 of all within 3s role = leader",
			want: says(`seen    bob    got "tired", since 1.`),
		},
		"dead and frozen peers do not count": {
			src: "all become leader / lab kill alice / lab freeze bob / expect 1 of alice,bob,carol role = leader",
		},
		"a peer that returns counts": {
			src: "lab kill bob / expect 1 of all role = leader & / lab restart bob / bob become leader / wait",
		},
		"a silent peer may be a second leader": {
			src:  "alice become leader / bob dawdle 1h / expect 1 of all role = leader",
			want: says("bob    no response yet"),
		},
		"always": {
			src:  "alice become leader / lab freeze carol / lab sleep 1s / lab thaw carol / bob become leader 1s / expect at most 1 of all always 5s role = leader",
			want: says("alice (since 1.000 s) and bob (since 2.0", "fault   0.000 s  freeze carol, until 1.000 s"),
		},
		"always, too few": {
			src:  "all become up / expect at least 2 of all always 5s role = up & / lab kill alice / lab sleep 1s / bob become down / wait",
			want: says("too few peers had role = up: not alice (since 0.", "bob (since 1.0", "fault   0.000 s  kill alice"),
		},
		"no answers": {src: "expect at most 1 of all within 1s fail = x", want: says("inconclusive", "always fails"), empty: true},
		"events": {src: "alice emit elected term=1 / expect 1 of all event elected as l / lab kill $l / bob emit elected term=2" +
			" / expect 1 of all event elected as l / expect $l = bob / expect 1 of alice,bob event elected per term"},
		"events, too many": {
			src:  "expect at most 1 of all always 5s event elected per term & / alice,bob emit elected term=1 / wait",
			want: says("logged elected with term=1"),
		},
		"events, one too late": {
			src:  "alice emit elected / expect 1 of all event elected & / lab sleep 50ms / bob emit elected / wait",
			want: says("alice (at 0.000 s) and bob (at 0.050 s) logged elected"),
		},
		"events, not from the start": {
			src:  "expect at least 1 of all always 5s event voted & / lab sleep 1s / bob emit voted / wait",
			want: says("too few peers: no peer logged voted"),
		},
		"events, an exact number in a variable": {
			src: "n = 1 / expect at most 1 of all always 1s event won x $n", want: says("counts only grow"),
		},
		"events, too few": {src: "alice emit voted / expect at least 2 of all event voted", want: says("timed out after 5s; alice logged voted")},
	})
}

func TestExpectAgreement(t *testing.T) {
	t.Parallel()
	runRules(t, map[string]ruleCase{
		"waits, and keeps the value": {src: "all !bob become x / bob become x 2s / expect all agree on role as v / expect $v = x"},
		"spellings": {src: `all init / all become x / expect all agree on agree / expect all agree on "member count"` +
			" / expect all agree on status json role / expect all agree on metric members{state=alive}" +
			" / expect all agree on members as m / expect $m = alice,bob,carol / all role / expect all agree on output"},
		"differs": {
			src:  "all become x / bob become y / expect all within 1s agree on role",
			want: says("the peers did not agree within 1s", `seen    bob    got "y"`),
		},
		"without the frozen": {src: "all become x / bob become y / lab freeze bob / expect all agree on role"},
		"always, but a value is lost": {
			src:  `all become x / expect all always 2s agree on role & / lab sleep 1s / bob become ""`,
			want: says("there is no value at bob"),
		},
		"always, and a value returns": {src: "all !bob become x / bob become x 3s / expect all always 1s agree on role"},
		"equal errors":                {src: "expect all agree on fail", want: says("too few peers returned a value within 5s")},
		"one survivor":                {src: "lab kill alice bob / expect all agree on role", want: says("inconclusive"), empty: true},
		"latest events":               {src: "alice emit chose v=1 / all emit chose v=2 / expect all agree on event chose v as v / expect $v = 2"},
		"a missing event": {
			src:  "all emit put i=1 v=a / alice,bob emit put i=2 v=b / expect all agree on event put v per i",
			want: says("carol has not logged put with i=2"),
		},
	})
}

func TestInvariantCount(t *testing.T) {
	t.Parallel()
	const one = "invariant at most 1 of all answer role = leader / "
	runRules(t, map[string]ruleCase{
		"a handover": {src: one + "alice become leader / lab sleep 1s / alice become x / bob become leader"},
		"a short overlap, and faults that have ended": {
			src: one + "lab kill carol / lab sleep 1s / lab restart carol / alice become leader / lab sleep 1s" +
				" / bob become leader / lab sleep 5ms / alice become x / lab sleep 1s",
			want: says("at 2.000 s alice (since 1.000 s) and bob (since 2.000 s) had answer role = leader",
				"fault   0.000 s  kill carol (process only), until 1.000 s", `change  2.000 s  bob    "" → "leader"`),
		},
		"a short overlap without a sign": {
			src:  one + "alice become leader / bob become leader 1013ms / alice become x 1043ms / lab sleep 2s",
			want: says("and bob (since 1.0"),
		},
		"in the last step":      {src: one + "alice,bob become leader", want: says("alice (since", "had answer role = leader")},
		"answers that change":   {src: one + "alice,bob become flicker / lab sleep 30s"},
		"a frozen leader":       {src: one + "alice become leader / lab freeze alice / bob become leader / lab sleep 1s"},
		"a thawed leader":       {src: one + "alice become leader / lab freeze alice / bob become leader / lab thaw alice", want: says("freeze alice")},
		"after a restart":       {src: one + "lab kill bob / lab sleep 1s / lab restart bob / all !carol become leader", want: says("and bob")},
		"beside a hanging peer": {src: one + "carol dawdle 1h / lab sleep 1s / alice,bob become leader / lab sleep 5ms / bob become x", want: says("and bob")},
		"slow peers":            {src: one + "all dawdle 300ms / lab sleep 1s / alice,bob become leader", want: says("and bob")},
		"never true":            {src: one + "all become x", want: says(`inconclusive: no peer ever had answer role = leader`), empty: true},
		"at none":               {src: "invariant 0 of all role = leader / all become x"},
		"at least, once reached": {
			src:  "invariant at least 2 of all role = up / lab sleep 1s / alice,bob become up / lab sleep 1s / lab kill bob",
			want: says("at 2.000 s too few peers had role = up: not bob (since 2.000 s) and carol (since 0.000 s)"),
		},
		"a gap within the limit": {src: "invariant 1 of all within 2s role = leader / alice become leader / lab sleep 3s / bob become leader 1s / lab kill alice"},
		"a gap beyond the limit": {src: "invariant 1 of all within 2s role = leader / alice become leader / lab sleep 3s / lab kill alice", want: says("too few")},
	})
}

func TestInvariantOnEvents(t *testing.T) {
	t.Parallel()
	const one, same = "invariant at most 1 of all event elected per term / ", "invariant all agree on event put v per i / "
	runRules(t, map[string]ruleCase{
		"one per term": {src: one + "alice emit elected term=1 / alice emit elected term=1 / bob emit elected term=2"},
		"two in a term": {
			src:  one + "bob emit elected term=1 / lab kill bob / lab sleep 1s / alice emit elected term=1",
			want: says("bob (at 0.000 s) and alice (at 1.000 s) logged elected with term=1", "fault   kill bob"),
		},
		"no event":      {src: one + "all noop", want: says("inconclusive: no peer logged a matching event"), empty: true},
		"no such field": {src: one + "all emit elected epoch=1", want: says(`has no field "term", only app, epoch, kind`), empty: true},
		"a quorum":      {src: "invariant at least 2 of all event put per i / all emit put i=1 / bob emit put i=2", want: says("bob logged put with i=2")},
		"agreement":     {src: same + "all emit put i=1 v=a / bob emit put i=2 v=b"},
		"disagreement": {
			src:  same + "all emit put i=1 v=a / lab sleep 1s / bob emit put i=1 v=b / bob emit put i=1 v=a",
			want: says("put with i=1: alice logged v=a (at 0.000 s), but bob logged v=b (at 1.000 s)"),
		},
		"nothing to compare": {src: same + "bob emit put i=1 v=a", want: says("no two peers"), empty: true},
	})
}

func TestInvariantAgreement(t *testing.T) {
	t.Parallel()
	const same = "invariant all agree on role / "
	runRules(t, map[string]ruleCase{
		"a value spreads":   {src: same + "all become a / lab sleep 2s / alice become b / all become b 900ms"},
		"one has no value":  {src: same + "alice,bob become a / lab sleep 5s"},
		"a value stays":     {src: same + "all become a / lab sleep 2s / bob become b", want: says(`alice had "a" (since 0.000 s), bob had "b" (since 2.000 s)`)},
		"a tighter limit":   {src: "invariant all within 100ms agree on role / all become a / bob become b / bob become a 900ms", want: says(`bob had "b"`)},
		"nobody has values": {src: same + "lab sleep 1s", want: says("inconclusive"), empty: true},
	})
}

// TestSilenceIsNoAnswer checks that no rule holds because peers were silent, and that slow peers are no alarm.
func TestSilenceIsNoAnswer(t *testing.T) {
	t.Parallel()
	const up, one = "all become up / ", "invariant at most 1 of all role = leader / alice become leader / lab sleep 1s / "
	const all3 = "expect at least 3 of all always 20s role = up & / lab sleep 1s / "
	runRules(t, map[string]ruleCase{
		"from the start":         {src: up + "all !alice dawdle 1h / expect at least 3 of all always 4s role = up", want: says("no answer from bob and carol")},
		"from the middle":        {src: up + "expect at least 3 of all always 2s role = up & / lab sleep 1s / bob dawdle 1h", want: says("no answer from bob")},
		"for a long time":        {src: up + all3 + "bob dawdle 1h / lab sleep 12s / bob dawdle 0s", want: says("no answer from bob")},
		"for a moment":           {src: up + all3 + "bob dawdle 2s / lab sleep 3s / bob dawdle 0s"},
		"cut off, and needed":    {src: up + all3 + "lab partition bob | alice / bob dawdle 1h", want: says("no answer from bob")},
		"not needed":             {src: up + "bob dawdle 1h / expect at least 2 of all always 1s role = up"},
		"slow":                   {src: up + "all dawdle 2s / expect 3 of all always 1s role = up"},
		"slow and wrong":         {src: "all dawdle 2s / expect 3 of all always 1s role = up", want: says("too few peers had role = up")},
		"slow, and one too many": {src: up + "all dawdle 2s / expect at most 1 of all always 1s role = up", want: says("alice (since", "had role = up")},
		"slow, with another value": {
			src: up + "bob become b / bob dawdle 1h / expect all always 1s agree on role & / lab sleep 2s / bob dawdle 0s", want: says(`bob had "b"`),
		},
		"a second leader may hide": {src: one + "bob dawdle 1h", want: says("no answer from bob")},
		"cut off":                  {src: one + "lab partition bob | alice / bob dawdle 1h"},
		"behind a slow network":    {src: one + "lab latency 2s / bob dawdle 1h"},
		"behind a slow link":       {src: "link all up 1KB/s latency 2s / " + one + "bob dawdle 1h", want: says("no answer from bob")},
		"on an ordinary network":   {src: one + "lab latency 50ms / lab loss 1% / bob dawdle 1h", want: says("no answer from bob")},
		"beside a cut link":        {src: one + "lab partition alice | carol / bob dawdle 1h", want: says("no answer from bob")},
		"beside a wide link":       {src: one + "lab bandwidth 1000MB/s / bob dawdle 1h", want: says("no answer from bob")},
		"waits for a frozen peer":  {src: one + "lab freeze carol / bob dawdle 1h"},
		"without a majority":       {src: "invariant all agree on role / " + up + "lab sleep 1s / lab kill bob carol / alice dawdle 1h"},
		"with a majority":          {src: one + "lab kill carol / bob dawdle 1h", want: says("no answer from bob")},
		"with a majority of others": {
			src: "invariant alice,bob agree on role / " + up + "lab sleep 1s / lab kill bob / alice dawdle 1h", want: says("no answer from alice"),
		},
		"without a majority of others": {
			src: "invariant alice,bob agree on role / " + up + "lab sleep 1s / lab kill bob carol / alice dawdle 1h",
		},
		"no value beside a frozen peer": {src: "lab freeze carol / expect all always 1s agree on fail", want: says("no value at alice and bob")},
		"all commands fail":             {src: "expect all always 1s agree on fail", want: says("there is no value at alice, bob and carol")},
		"another value may hide":        {src: "invariant all agree on role / " + up + "lab sleep 1s / bob dawdle 1h", want: says("no answer from bob")},
		"only one has a value":          {src: "alice become a / expect all always 1s agree on role", want: says("no two peers"), empty: true},
		"a change right after the end":  {src: up + "expect 3 of all always 2s role = up & / lab sleep 2s / lab kill bob"},
		"a later value of per": {
			src: "all emit put i=1 / expect 3 of all always 5s event put per i & / lab sleep 1s / bob emit put i=2", want: says("bob logged put with i=2"),
		},
	})
}

// TestRuleWithoutClient checks that a rule does not hold because one peer cannot be asked.
func TestRuleWithoutClient(t *testing.T) {
	t.Parallel()
	commands := func(peer string) *command.Table {
		missing := func(context.Context, *app.Env, app.Args) (any, error) { return nil, crew.ErrNotRun }
		if peer != "bob" {
			return nil
		}
		table, _ := command.New(app.Spec{Name: "role", Summary: "for tests", Example: "role", Run: missing})
		return table
	}
	for line, want := range map[string]record.Result{
		"expect at most 1 of all role = leader":            record.Undecided,
		"expect at most 1 of all always 1s role = leader":  record.Undecided,
		"expect at least 1 of all always 1s role = leader": record.CheckPassed,
	} {
		l, r, _ := runSuite(t, "peers alice bob\nalice become leader\n"+line, testOptions{Commands: commands}, nil)
		if got := r.Steps[1].Result; got != want {
			t.Errorf("%s: got %s, want %s\n%s", line, got, want, l.out.String())
		}
	}
}

// TestSamplesLeaveNoTrace checks that samples are no operations, and keep the last output.
func TestSamplesLeaveNoTrace(t *testing.T) {
	t.Parallel()
	l, r, err := runSuite(t, `peers alice bob
invariant 0 of all answer agree = leader
all echo hello
expect 0 of all always 1s role = leader
expect all output = hello
`, testOptions{}, nil)
	if err != nil || !r.OK() || len(r.Operations) != 2 {
		t.Errorf("error %v and the operations %v, want only those of echo\n%s", err, r.Operations, l.out.String())
	}
}

func TestSometimesRule(t *testing.T) {
	t.Parallel()
	l, r, err := runSuite(t, `peers alice bob
alice become leader
sometimes 1 of all role = leader
sometimes 2 of all role = leader
sometimes all agree on fail
`, testOptions{}, nil)
	seen := phrase.Each(r.Steps, func(s record.Step) bool { return s.Seen || s.OnlyInconclusive })
	if err != nil || !r.OK() || !slices.Equal(seen, []bool{false, true, false, false}) {
		t.Errorf("error %v, seen %v, want only the second step\n%s", err, seen, l.out.String())
	}
}

// TestWordsOfRulesAsNames checks that the words of rules remain free as names of peers.
func TestWordsOfRulesAsNames(t *testing.T) {
	t.Parallel()
	l, r, err := runSuite(t, `invariant at least 2 of at,most event joined peer=$SELF x >= 1
peers at most agree of exactly answer per
all init
at agree
expect at members alive = 7
expect agree within 1s members alive = 7
expect exactly members alive = 7
expect at,agree agree on agree
expect 1 of of members alive = 7
sometimes at event joined
`, testOptions{}, nil)
	if err != nil || !r.OK() {
		t.Errorf("error %v, want a passed run\n%s", err, l.out.String())
	}
}
