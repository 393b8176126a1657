package interp

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/record"
)

// checkEnd is how a check deals with answers that it may be unable to compare.
type checkEnd string

const (
	passes        checkEnd = "passes"
	passesWithGap checkEnd = "passes with a gap"
	judgesNothing checkEnd = "judges nothing"
	isBroken      checkEnd = "is broken"
)

// runWithRoles runs lines for alice and bob, which have these roles from the start.
func runWithRoles(t *testing.T, lines string, alice, bob string) (checkEnd, string) {
	t.Helper()
	header, steps, _ := strings.Cut(lines, " // ")
	src := strings.ReplaceAll("peers alice bob / "+header+" / lab sleep 2ms / "+steps+" / lab sleep 200ms\n", " / ", "\n")
	l, r, err := runSuite(t, src, testOptions{}, func(l *fakeLab, _ context.CancelFunc) {
		time.Sleep(time.Millisecond)
		l.runner.get("alice").state.set(alice)
		l.runner.get("bob").state.set(bob)
	})
	if err != nil {
		t.Fatal(err)
	}
	var gaps []record.Warning
	for _, step := range r.Steps {
		gaps = append(gaps, step.Warnings...)
	}
	for _, line := range r.Invariants {
		gaps = append(gaps, line.Warnings...)
	}
	out := l.out.String()
	switch failed := r.Failures(); {
	case len(failed) > 0:
		return pick(failed[0].OnlyInconclusive, judgesNothing, isBroken), out
	case slices.ContainsFunc(gaps, func(g record.Warning) bool { return g.Kind == record.Uncompared }):
		return passesWithGap, out
	}
	return passes, out
}

func TestValuesOfAnotherSort(t *testing.T) {
	t.Parallel()
	const emit = "x = alice role / y = bob role / alice emit e lag=$x / bob emit e lag=$y"
	for _, lines := range []string{
		" // expect all never 1s answer role > 100",
		" // expect all never 1s answer status json role > 100",
		" // expect 0 of all answer role > 100",
		" // expect at most 0 of all always 1s answer role > 100",
		" // expect all never 1s event e lag>100 & / " + emit + " / wait",
		" // " + emit + " / expect all within 1s event e lag>100 x 0",
		" // " + emit + " / expect 0 of all event e lag>100",
		"invariant at most 0 of all event e lag>100 // " + emit,
	} {
		for lags, want := range map[[2]string]checkEnd{
			{"5", "7"}: passes, {"5", "250ms"}: passesWithGap, {"[250]", "250ms"}: judgesNothing, {"250", "250ms"}: isBroken,
		} {
			if got, out := runWithRoles(t, lines, lags[0], lags[1]); got != want {
				t.Errorf("%s, with %q: it %s, want that it %s\n%s", lines, lags, got, want, out)
			}
		}
	}
}

func TestWhatCannotBeCompared(t *testing.T) {
	t.Parallel()
	const leaders = `rule r = status jq 'map(select(.%s == "leader")) | length <= 1' / invariant all satisfy r // `
	long := strings.Repeat("line\n", 250_000)
	for _, tt := range []struct {
		lines, alice, bob string
		want              checkEnd
		says              string
	}{
		{"invariant at most 0 of all answer role > 100 // ", "1s", "2s", judgesNothing, `got "1s", which > cannot compare with 100`},
		{"invariant all answer role < 100 // ", "5", "7", passesWithGap, `got ""`},
		{"invariant all answer role < 100 // lab sleep 1s / bob become 1s", "5", "7", isBroken, ""},
		{" // bob become 7 1s / expect all answer role < 100", "5", "", passes, ""},
		{" // bob become 7 1s / expect 2 of all answer role < 100", "5", "", passes, ""},
		{" // expect all always 1s answer role < 100", "5", "1s", isBroken, ""},
		{" // sometimes all answer role > 100", "1s", "2s", passesWithGap, "not true in this run"},
		{" // sometimes 0 of all answer role > 100", "1s", "2s", passesWithGap, "not true in this run"},
		{" // all status / expect all never 1s json role > 100", "250", "250", isBroken, "role is 250"},
		{" // all role / expect all never 1s json role = x", `{"role": "x"}`, "x", judgesNothing, ""},
		{" // all status / expect all never 1s json error = x", "", "", passesWithGap, "missing error in"},
		{" // expect 0 of all metric temperature > 0", "", "", judgesNothing, "never a value"},
		{"invariant all agree on event e v // all emit e v=1 / bob emit e w=2", "", "", passesWithGap, `no field "v"`},

		{strings.Replace(leaders, "%s", "role", 1), "leader", "x", passes, ""},
		{strings.Replace(leaders, "%s", "rolle", 1), "leader", "leader", passesWithGap, `reads "rolle", which is missing from every answer`},
		{`rule r = status jq 'all(.error == null)' // expect all satisfy r`, "", "", passesWithGap, `"error"`},
		{`rule r = status jq '.alice.role == .bob.role' // expect all satisfy r`, "", "", passes, ""},
		{`rule r = status jq '.alice.role != .bbo.role' // expect all satisfy r`, "", "", passesWithGap, `"bbo"`},
		{`rule r = agree jq 'all(.a | fromjson.b == 1)' // expect all satisfy r`, `{"a": "{\"b\": 1}"}`, `{"a": "{\"b\": 1}"}`, passes, ""},
		{`rule r = status jq 'all(.rolle != "x")' // lab chaos freeze at once keeping r for 1s`, "x", "x", passesWithGap, `"rolle"`},
		{`rule r = status jq 'all(.role == "x")' // lab chaos freeze at once keeping r for 1s`, "x", "x", passes, ""},

		{" // expect all agree on role", "", "", passesWithGap, "never a value"},
		{" // expect all always 1s agree on role", "", "", passesWithGap, "never a value"},
		{" // all become x 1s / expect all always 2s agree on role", "", "", passes, ""},
		{`rule r = role jq 'all(. == "")' // expect all satisfy r`, "", "", passes, ""},

		{" // expect all agree on agree", long + "a", long + "b", judgesNothing, "which was truncated at about 1 MiB"},
		{" // all agree / expect all agree on output", long + "a", long + "b", judgesNothing, ""},
		{" // expect all agree on role", long, long, passes, ""}, // a result is not cut
		{" // expect all always 200ms agree on agree", "a" + long, "b" + long, isBroken, ""},
		{`rule r = agree jq '.alice == .bob' // expect all satisfy r`, long + "a", long + "b", judgesNothing, ""},
		{" // expect alice never 200ms answer agree ~ /a/", long + "a", "", judgesNothing, ""},
		{" // all agree / expect all never 200ms output ~ /a/", long + "a", "b", passesWithGap, "values could not be compared at alice"},
		{" // expect alice never 200ms answer agree ~ /a/", "a" + long, "", isBroken, ""},
		{" // expect alice answer agree ~ /a/ / expect alice answer agree != a", "a" + long, "", passes, ""},
	} {
		if got, out := runWithRoles(t, tt.lines, tt.alice, tt.bob); got != tt.want || !strings.Contains(out, tt.says) {
			t.Errorf("%s: it %s, want that it %s and says %q\n%.3000s", tt.lines, got, tt.want, tt.says, out)
		}
	}
}

func TestAnswerIsAPartOfTheText(t *testing.T) {
	t.Parallel()
	for _, line := range []string{
		"invariant all answer role != TEXT // ",
		" // expect all answer role != TEXT",
		" // expect all never 1s answer role = TEXT",
		" // expect 0 of all answer status json role = TEXT",
		" // all status / expect all json role != TEXT",
		" // all agree / expect all never 1s output = TEXT",
		" // retry all status until json role != TEXT",
		" // x = bob role / expect $x != TEXT",
	} {
		for text, want := range map[string]checkEnd{
			"leader,": passesWithGap, "leader; note": passesWithGap, "leader -- note": passesWithGap,
			"leader#note": passesWithGap, "leader always": passesWithGap, "/leader/": passesWithGap,
			`"leader, note"`: passes, "leaders": passes, "leader-2": passes, "no leader": passes,
		} {
			lines := strings.Replace(line, "TEXT", text, 1)
			if got, out := runWithRoles(t, lines, "follower", "leader"); got != want {
				t.Errorf("%s: it %s, want that it %s\n%s", lines, got, want, out)
			}
		}
	}
}

func TestUncomparedPeerIsNotSilent(t *testing.T) {
	t.Parallel()
	_, out := runWithRoles(t, " // expect at most 0 of all always 1s answer role > 100", "5", "250ms")
	if got := strings.Count(out, "warning:"); got != 1 {
		t.Errorf("got %d warnings, want one:\n%s", got, out)
	}
}

func TestKindsOfExpectations(t *testing.T) {
	t.Parallel()
	const lag, satisfy = " / expect all within 1s answer fussy < 9", " / all become 1 / expect all within 1s satisfy r"
	for lines, want := range map[string]record.FailureKind{
		"all become 10" + lag:                                  "wrong-value",
		"alice become 1s / bob become 10" + lag:                "wrong-value",
		"alice become 10 / bob become broken" + lag:            "wrong-value",
		"all become 10 / expect all always 1s answer role < 9": "wrong-value",
		"alice become 1 / bob become 1s" + lag:                 "uncomparable",
		"alice become 1 / bob become broken" + lag:             "no-answer",
		"bob dawdle 1h / expect bob answer role = x":           "no-answer",
		"lab kill bob / expect bob answer role = x":            "peer-down",
		"x = 1s / expect $x < 9":                               "uncomparable",
		"rule r = role jq false" + satisfy:                     "unsatisfied",
		`rule r = role jq 'error("two leaders")'` + satisfy:    "unsatisfied",
		"rule r = role jq '.bob.a'" + satisfy:                  "rule-failed",
		"rule r = role jq 'length'" + satisfy:                  "rule-failed",
		`rule r = role jq '"x" * 1e9'` + satisfy:               "rule-failed",
	} {
		l, r, err := runSuite(t, "peers alice bob\n"+strings.ReplaceAll(lines, " / ", "\n")+"\n", testOptions{}, nil)
		if err != nil {
			t.Fatal(err)
		}
		if got := r.Steps[len(r.Steps)-1].FailureKind; got != want {
			t.Errorf("%s: got the kind %q, want %q\n%s", lines, got, want, l.out.String())
		}
	}
}
