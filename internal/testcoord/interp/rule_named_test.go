package interp

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// fakeRules are the rules of the fake peers.
var fakeRules = map[string]app.Rule{
	"one-leader": app.NewRule("ticking", func(states map[string]struct{ Role string }) error {
		leaders := 0
		for _, s := range states {
			leaders += pick(s.Role == "leader", 1, 0)
		}
		return pick(leaders > 1, fmt.Errorf("%d of %d peers lead", leaders, len(states)), nil)
	}),
	"panics": app.NewRule("role", func(roles map[string]string) error {
		if roles["bob"] == "panics" {
			panic("boom")
		}
		return nil
	}),
	"wrong-type":    app.NewRule("role", func(map[string]int) error { return nil }),
	"wrong-command": app.NewRule("rol", func(map[string]int) error { return errors.New("unused") }),
}

func TestSatisfy(t *testing.T) {
	t.Parallel()
	const one, patient = "invariant all satisfy one-leader / ", "invariant all within 2s satisfy one-leader / "
	runRules(t, map[string]ruleCase{
		"a handover": {src: one + "alice become leader / lab sleep 1s / alice become x / bob become leader"},
		"a counter hides nothing": {
			src:  one + "alice become leader / bob become leader 1s / lab sleep 2s",
			want: says("one-leader is broken: 2 of 3 peers lead"),
		},
		"a short overlap":     {src: one + "alice,bob become leader / lab sleep 5ms / bob become x", want: says("2 of 3")},
		"in the last step":    {src: one + "alice,bob become leader", want: says("2 of 3")},
		"answers that change": {src: one + "alice,bob become flicker / lab sleep 10s"},
		"a frozen leader":     {src: one + "alice become leader / lab freeze alice / bob become leader / lab sleep 1s"},
		"beside a frozen peer": {
			src:  one + "lab freeze carol / lab sleep 1s / alice,bob become leader / lab sleep 5ms / bob become x",
			want: says("2 of 2"),
		},
		"a peer that hangs": {
			src:  "invariant all satisfy panics / lab sleep 1s / carol dawdle 1h / lab sleep 4s",
			want: says("no answer from carol"),
		},
		"within the limit":     {src: patient + "alice,bob become leader / lab sleep 1s / bob become x / lab sleep 1s / bob become leader / bob become x 1500ms"},
		"beyond the limit":     {src: patient + "lab sleep 1s / alice,bob become leader", want: says("since 1.0", "2 of 3")},
		"waits":                {src: "all become leader / alice,bob become x 2s / expect all within 3s satisfy one-leader"},
		"waits in vain":        {src: "all become leader / expect all within 3s satisfy one-leader", want: says("timed out after 3s; one-leader is broken: 3 of 3")},
		"only some peers":      {src: "all !bob become leader / expect all !alice always 1s satisfy one-leader"},
		"always":               {src: "alice,bob become leader 1s / expect all always 2s satisfy one-leader", want: says("2 of 3")},
		"after the time":       {src: "alice,bob become leader 2s / expect all always 1s satisfy one-leader"},
		"nobody runs":          {src: "lab kill all / expect alice,bob within 1s satisfy one-leader", want: says("no peer answered"), empty: true},
		"a panic":              {src: "invariant all satisfy panics / bob become panics", want: says("rule panics panicked: boom", "rule_named_test.go")},
		"a panic in sometimes": {src: "bob become panics / sometimes all satisfy panics", want: says("rule panics panicked: boom")},
		"another type":         {src: "invariant all satisfy wrong-type / all become x", want: says("the answer of alice does not fit the type int")},
	})
}

// The roles shaky and jerky make every fifth answer fail, or come late.
func TestLapsesHideNoViolation(t *testing.T) {
	t.Parallel()
	const (
		r    = `rule r = ticking jq 'map(select(.role != "")) | length < 2' / `
		ever = r + "invariant all satisfy r / lab sleep 1s / "
		lax  = r + "invariant all within 2s satisfy r / lab sleep 1s / "
	)
	runRules(t, map[string]ruleCase{
		"errors":                       {src: ever + "alice,bob become shaky / lab sleep 3s", want: says("r is broken")},
		"late answers":                 {src: ever + "alice,bob become jerky / lab sleep 3s", want: says("r is broken")},
		"errors within":                {src: lax + "alice,bob become shaky / lab sleep 5s", want: says("since 1.0", "r is broken")},
		"late answers within":          {src: lax + "alice,bob become jerky / lab sleep 5s", want: says("since 1.", "r is broken")},
		"errors beside a right answer": {src: ever + "alice become shaky / lab sleep 3s"},
		"errors in a count": {
			src:  "invariant at most 1 of all answer ticking json role = shaky / lab sleep 1s / alice,bob become shaky / lab sleep 3s",
			want: says("had answer ticking json role = shaky"),
		},
		"errors at each peer": {
			src:  "invariant all within 2s answer ticking json role != shaky / lab sleep 1s / bob become shaky / lab sleep 5s",
			want: says("s bob (since 1.0"),
		},
		"silent until after the time": {
			src: r + "expect all always 2s satisfy r & / lab sleep 500ms / carol dawdle 2s / lab sleep 500ms / " +
				"carol dawdle 0s / alice,bob become x / wait",
			want: says("r is broken"),
		},
		"silent and wrong after the time": {
			src: r + "expect all always 2s satisfy r & / lab sleep 500ms / carol dawdle 2s / lab sleep 500ms / " +
				"carol dawdle 0s / alice,bob become x 1200ms / wait",
		},
	})
}

func TestJQ(t *testing.T) {
	t.Parallel()
	const (
		differ = `rule r = role jq 'length == (map(.) | unique | length)' / `
		named  = "alice become a / bob become b / carol become c / "
		wait   = "expect all within 1s satisfy r"
		fussy  = "rule r = fussy jq true / "
	)
	runRules(t, map[string]ruleCase{
		"all differ": {src: differ + named + wait},
		"false":      {src: differ + named + "carol become a / " + wait, want: says("r is broken: the expression is false")},
		"a message": {
			src:  `rule r = status jq '.[] | if .role == "b" then "\(.name) is wrong" else true end' / ` + named + wait,
			want: says("r is broken: bob is wrong"),
		},
		"a long message": {src: `rule r = role jq '"x" * 5000' / ` + wait, want: says("xx…")},
		"printed JSON":   {src: `rule r = agree jq '[.[].n] == [1, 1, 1]' / all become '{"n": 1}' / ` + wait},
		"large numbers":  {src: differ + "alice become 9007199254740992 / bob become 9007199254740993 / carol become 1 / " + wait},
		"a typo":         {src: `rule r = status jq '.bob.rol' / ` + wait, want: says("the expression returned null")},
		"an error":       {src: `rule r = status jq '.[].rol[]' / ` + wait, want: says("jq: cannot iterate over: null")},
		"no result": {
			src:  `rule r = status jq '.[] | select(.rol) | "bad"' / invariant all satisfy r / all noop`,
			want: says("the expression returned no result", "// true"), empty: true,
		},
		"endless":              {src: `rule r = role jq 'until(false; .)' / ` + wait, want: says("rule r does not terminate")},
		"endless results":      {src: `rule r = role jq 'repeat(true)' / invariant all satisfy r / all noop`, want: says("rule r does not terminate")},
		"an error is no value": {src: fussy + "bob become broken / " + wait, want: says("no answer from bob")},
		"a passing error":      {src: fussy + "invariant all satisfy r / bob become broken / lab sleep 9s / bob become x"},
		"a lasting error":      {src: fussy + "invariant all satisfy r / lab sleep 1s / bob become broken", want: says("there is no value at bob")},
	})
}

func TestRuleInFile(t *testing.T) {
	t.Parallel()
	const src = "peers alice bob\nrule r = status jq rules/r.jq\nexpect all within 1s satisfy r\n"
	files := map[string]string{"rules/r.jq": "\ufeff# a comment\r\nkeys as $peers\r\n| \"only \\($peers | length) peers\"\r\n"}
	l, _, err := runSuite(t, src, testOptions{Files: files}, nil)
	if err != nil {
		t.Fatal(err)
	}
	wantOutput(t, l, "r is broken: only 2 peers")

	files["rules/r.jq"] = "keys\n| length >\n| 3\n"
	_, err = suite.Parse("test.lab", []byte(src), suite.Options{Table: fakeTable(nil), Read: reader(files)})
	if want := "r.jq: line 3: unexpected token"; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want %s", err, want)
	}
}

func TestEachPeer(t *testing.T) {
	t.Parallel()
	const fine = "invariant all answer fussy != bad / "
	runRules(t, map[string]ruleCase{
		"holds through a restart":      {src: fine + "lab sleep 1s / lab kill bob / lab sleep 1s / lab restart bob / lab sleep 1s"},
		"false at one peer":            {src: fine + "lab sleep 1s / bob become bad / lab sleep 5ms / bob become x", want: says("bob (since 1.000 s) violated answer fussy != bad")},
		"one answer is enough":         {src: "invariant all answer role != flicker / bob become flicker / lab sleep 40s", want: says("s bob (since", ") violated")},
		"an error":                     {src: fine + "lab sleep 1s / bob become broken / lab sleep 1s / bob become x", want: says("s bob (since", ") violated")},
		"tolerated":                    {src: "invariant all within 2s answer role != bad / bob become bad / bob become x 1s / lab sleep 3s"},
		"a metric":                     {src: "invariant all metric heard_total = 0 / alice,bob init / alice msg x", want: says("s bob (since", ") violated")},
		"a metric without a value yet": {src: "invariant all metric members{state=alive} <= 3 / lab sleep 1s / all init"},
		"expect":                       {src: "all become up 2s / expect all within 10s answer status json role = up"},
		"expect in vain":               {src: "alice,bob become up / expect all within 1s answer role = up", want: says("timed out after 1s", `carol  got ""`)},
		"expect of a dead peer":        {src: "all become up / lab kill bob / expect alice,bob answer role = up", want: says("bob was killed")},
		"an answer from before a restart": {
			src: "alice become up / expect alice,bob within 3s answer role = up & / lab sleep 1010ms / " +
				"lab restart alice / alice dawdle 1s / bob become up / wait",
			want: says("timed out after 3s"),
		},
		"never": {src: "bob become up 1s / expect all never 2s answer role = up", want: says("became true at bob")},
	})
}

func TestReadings(t *testing.T) {
	t.Parallel()
	src := "peers alice\ninvariant all answer status json role != bad\ninvariant at most 1 of all status json role = x\n" +
		"lab sleep 10ms\nalice become x 500ms\nlab sleep 2s\nlab kill alice\nlab sleep 1s\nlab restart alice\nalice become bad 1500ms\nlab sleep 2s\n"
	_, r, err := runSuite(t, src, testOptions{}, nil)
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, one := range r.Readings {
		if one.Value != "" || strings.Contains(one.Lack, "killed") {
			got = append(got, fmt.Sprint(one.Subject, " ", one.At.Truncate(time.Second), " ", one.Value, one.Lack))
		}
	}
	want := []string{
		`status 0s {"name":"alice","role":""}`, `status 0s {"name":"alice","role":"x"}`,
		"status 2s it was killed by the suite",
		`status 3s {"name":"alice","role":""}`, `status 4s {"name":"alice","role":"bad"}`,
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
	if subject := r.Invariants[0].Evidence.Subject; subject != "status" {
		t.Errorf("the evidence names the subject %q, want status", subject)
	}
	untilTheViolation := func(w record.Watch) bool { return w.Subject == "status" && w.From == 0 && w.To > 4*time.Second }
	if len(r.Watches) != 2 || !slices.ContainsFunc(r.Watches, untilTheViolation) {
		t.Errorf("the watches are %v, want one for each invariant", r.Watches)
	}
}

func TestFailureShowsNoOldReadings(t *testing.T) {
	t.Parallel()
	src := "peers alice bob\nall become old\nexpect all answer status json role = old\nall become new\n" +
		"expect alice within 1s answer status json role = other\n"
	l, _, err := runSuite(t, src, testOptions{}, nil)
	if err != nil {
		t.Fatal(err)
	}
	wantOutput(t, l, `{"name":"alice","role":"new"}`)
	if out := l.out.String(); strings.Contains(out, `"name":"bob"`) {
		t.Errorf("the failure shows a state of bob, whom it has not asked:\n%s", out)
	}
}

func TestMistakesInNamedRules(t *testing.T) {
	t.Parallel()
	for lines, want := range map[string]string{
		"invariant all satisfy one-leder":                `"one-leder" is not a rule`,
		"expect all satisfy":                             "a rule is missing",
		"expect all satisfy one-leader and panics":       `unexpected "and"`,
		"expect all satisfy one-leader as x":             `"as" does not work`,
		"expect 2 of all satisfy one-leader":             "takes peers, not a count",
		"expect all never 1s satisfy one-leader":         `"never" is not allowed in a rule`,
		"expect all satisfy wrong-command":               `rule wrong-command has an invalid command "rol"`,
		"x = a / expect all satisfy $x":                  "the only variables allowed are params",
		"rule one-leader = role jq true":                 "an application already defines rule one-leader",
		"rule r = role jq true / rule r = role jq true":  "already declared in test.lab:2",
		"rule r = jq true":                               "invalid rule declaration; for example",
		"rule r = role | jq true":                        `unexpected | before "jq"`,
		"rule r = role jq length == 1":                   "single quotes",
		"rule r = role jq 'length =='":                   "jq: unexpected EOF",
		"rule r = role jq size":                          "function not defined: size/0",
		"rule r = role jq missing.jq":                    "missing.jq",
		"rule r = rol jq true":                           `unknown command "rol"`,
		"rule r = status json role jq true":              "a field selector is not allowed",
		"all noop / rule r = role jq true":               "must come before the first step",
		"invariant all event lost":                       "at most 0 of all event",
		"invariant metric members = 1":                   "missing peers at the start of the rule",
		"invariant all role = leader":                    "all answer role != lost",
		"expect all never 1s answer role = up within 5s": "within",
		"expect all within 1s answer role":               "answer role = leader",
	} {
		src := "peers alice bob\n" + strings.ReplaceAll(lines, " / ", "\n") + "\n"
		_, err := suite.Parse("test.lab", []byte(src), suite.Options{Table: fakeTable(nil), Read: reader(nil)})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", lines, err, want)
		}
	}
}
