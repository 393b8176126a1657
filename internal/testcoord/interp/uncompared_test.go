package interp

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testkit/need"
)

// checkOutcome is how a check ends if it may be unable to compare some answers.
type checkOutcome string

const (
	passes         checkOutcome = "passes"
	warns          checkOutcome = "passes with a warning"
	isInconclusive checkOutcome = "is inconclusive"
	isViolated     checkOutcome = "is violated"
)

// runWithRoles runs a suite with the peers alice and bob, which have these roles before its first step.
func runWithRoles(t *testing.T, header, steps, alice, bob string) (checkOutcome, string) {
	t.Helper()
	src := "peers alice bob\n" + header + "\nlab sleep 2ms\n" + steps + "\nlab sleep 200ms\n"
	l, r, err := runSuite(t, src, testOptions{}, func(l *fakeLab, _ context.CancelFunc) {
		time.Sleep(time.Millisecond)
		l.runner.get("alice").state.set(alice)
		l.runner.get("bob").state.set(bob)
	})
	if err != nil {
		t.Fatal(err)
	}
	var warnings []record.Warning
	for _, step := range r.Steps {
		warnings = append(warnings, step.Warnings...)
	}
	for _, line := range r.Invariants {
		warnings = append(warnings, line.Warnings...)
	}
	out := l.out.String()
	switch failed := r.Failures(); {
	case len(failed) > 0:
		return pick(failed[0].OnlyInconclusive, isInconclusive, isViolated), out
	case slices.ContainsFunc(warnings, func(g record.Warning) bool { return g.Kind == record.Uncompared }):
		return warns, out
	}
	return passes, out
}

func TestValuesOfAnotherSort(t *testing.T) {
	t.Parallel()
	const emit = "x = alice role\ny = bob role\nalice emit e lag=$x\nbob emit e lag=$y"
	for _, tt := range []struct{ header, steps string }{
		{"", "expect all never 1s answer role > 100"},
		{"", "expect all never 1s answer status json role > 100"},
		{"", "expect 0 of all answer role > 100"},
		{"", "expect at most 0 of all always 1s answer role > 100"},
		{"", "expect all never 1s event e lag>100 &\n" + emit + "\nwait"},
		{"", emit + "\nexpect all within 1s event e lag>100 x 0"},
		{"", emit + "\nexpect 0 of all event e lag>100"},
		{"invariant at most 0 of all event e lag>100", emit},
	} {
		for lags, want := range map[[2]string]checkOutcome{
			{"5", "7"}: passes, {"5", "250ms"}: warns, {"[250]", "250ms"}: isInconclusive, {"250", "250ms"}: isViolated,
		} {
			if got, out := runWithRoles(t, tt.header, tt.steps, lags[0], lags[1]); got != want {
				t.Errorf("%s, with %q: it %s, want that it %s\n%s", tt, lags, got, want, out)
			}
		}
	}
}

func TestWhatCannotBeCompared(t *testing.T) {
	t.Parallel()
	need.Slow(t)
	const leaders = `rule r = status jq 'map(select(.%s == "leader")) | length <= 1'` + "\ninvariant all satisfy r"
	long := strings.Repeat("line\n", 250_000)
	for _, tt := range []struct {
		header, steps string
		alice, bob    string // their roles
		want          checkOutcome
		says          string
	}{
		{"invariant at most 0 of all answer role > 100", "", "1s", "2s", isInconclusive, `got "1s", which > cannot compare with 100`},
		{"invariant all answer role < 100", "", "5", "7", warns, `got ""`},
		{"invariant all answer role < 100", "lab sleep 1s\nbob become 1s", "5", "7", isViolated, ""},
		{"", "bob become 7 1s\nexpect all answer role < 100", "5", "", passes, ""},
		{"", "bob become 7 1s\nexpect 2 of all answer role < 100", "5", "", passes, ""},
		{"", "expect all always 1s answer role < 100", "5", "1s", isViolated, ""},
		{"", "sometimes all answer role > 100", "1s", "2s", warns, "not true in this run"},
		{"", "sometimes 0 of all answer role > 100", "1s", "2s", warns, "not true in this run"},
		{"", "all status\nexpect all never 1s json role > 100", "250", "250", isViolated, "role is 250"},
		{"", "all role\nexpect all never 1s json role = x", `{"role": "x"}`, "x", isInconclusive, ""},
		{"", "all status\nexpect all never 1s json error = x", "", "", warns, "missing error in"},
		{"", "expect 0 of all metric temperature > 0", "", "", isInconclusive, "never a value"},
		{"invariant all agree on event e v", "all emit e v=1\nbob emit e w=2", "", "", warns, `no field "v"`},

		{fmt.Sprintf(leaders, "role"), "", "leader", "x", passes, ""},
		{fmt.Sprintf(leaders, "rolle"), "", "leader", "leader", warns, `reads "rolle", which is missing from every answer`},
		{`rule r = status jq 'all(.error == null)'`, "expect all satisfy r", "", "", warns, `"error"`},
		{`rule r = status jq '.role != "x"'`, "expect all satisfy r", "x", "x", warns, ".role never had a value"},
		{`rule r = agree jq '.alice.a != .bob.a'`, "expect all satisfy r", `{"a": 1}`, `{"b": 1}`, passes, ".bob.a never had a value"},
		{`rule r = agree jq '.alice.a == null'`, "expect all satisfy r", `{"a": null}`, `{"a": null}`, passes, ""},
		{`rule r = status jq '.alice.role == .bob.role'`, "expect all satisfy r", "", "", passes, ""},
		{`rule r = status jq '.alice.role != .bbo.role'`, "expect all satisfy r", "", "", warns, `"bbo"`},
		{`rule r = agree jq 'all(.a | fromjson.b == 1)'`, "expect all satisfy r", `{"a": "{\"b\": 1}"}`, `{"a": "{\"b\": 1}"}`, passes, ""},
		{`rule r = status jq 'all(.rolle != "x")'`, "lab chaos freeze at once keeping r for 1s", "x", "x", warns, `"rolle"`},
		{`rule r = status jq 'all(.role == "x")'`, "lab chaos freeze at once keeping r for 1s", "x", "x", passes, ""},

		{"", "expect all agree on role", "", "", warns, "never a value"},
		{"", "expect all always 1s agree on role", "", "", warns, "never a value"},
		{"", "all become x 1s\nexpect all always 2s agree on role", "", "", passes, ""},
		{`rule r = role jq 'all(. == "")'`, "expect all satisfy r", "", "", passes, ""},

		{"", "expect all agree on agree", long + "a", long + "b", isInconclusive, "which was truncated at about 1 MiB"},
		{"", "all agree\nexpect all agree on output", long + "a", long + "b", isInconclusive, ""},
		{"", "expect all agree on role", long, long, passes, ""}, // a result is not cut
		{"", "expect all always 200ms agree on agree", "a" + long, "b" + long, isViolated, ""},
		{`rule r = agree jq '.alice == .bob'`, "expect all satisfy r", long + "a", long + "b", isInconclusive, ""},
		{"", "expect alice never 200ms answer agree ~ /a/", long + "a", "", isInconclusive, ""},
		{"", "all agree\nexpect all never 200ms output ~ /a/", long + "a", "b", warns, "values could not be compared at alice"},
		{"", "expect alice never 200ms answer agree ~ /a/", "a" + long, "", isViolated, ""},
		{"", "expect alice answer agree ~ /a/\nexpect alice answer agree != a", "a" + long, "", passes, ""},
	} {
		if got, out := runWithRoles(t, tt.header, tt.steps, tt.alice, tt.bob); got != tt.want || !strings.Contains(out, tt.says) {
			t.Errorf("%s\n%s: it %s, want that it %s and says %q\n%.3000s", tt.header, tt.steps, got, tt.want, tt.says, out)
		}
	}
}

func TestAnswerIsAPartOfTheText(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct{ header, steps string }{
		{"invariant all answer role != TEXT", ""},
		{"", "expect all answer role != TEXT"},
		{"", "expect all never 1s answer role = TEXT"},
		{"", "expect 0 of all answer status json role = TEXT"},
		{"", "all status\nexpect all json role != TEXT"},
		{"", "all agree\nexpect all never 1s output = TEXT"},
		{"", "retry all status until json role != TEXT"},
		{"", "x = bob role\nexpect $x != TEXT"},
	} {
		for text, want := range map[string]checkOutcome{
			"leader,": warns, "leader; note": warns, "leader -- note": warns,
			"leader#note": warns, "leader always": warns, "/leader/": warns,
			`"leader, note"`: passes, "leaders": passes, "leader-2": passes, "no leader": passes,
		} {
			header, steps := strings.Replace(tt.header, "TEXT", text, 1), strings.Replace(tt.steps, "TEXT", text, 1)
			if got, out := runWithRoles(t, header, steps, "follower", "leader"); got != want {
				t.Errorf("%s: it %s, want that it %s\n%s", header+steps, got, want, out)
			}
		}
	}
}

func TestUncomparedPeerIsNotSilent(t *testing.T) {
	t.Parallel()
	_, out := runWithRoles(t, "", "expect at most 0 of all always 1s answer role > 100", "5", "250ms")
	if got := strings.Count(out, "warning:"); got != 1 {
		t.Errorf("got %d warnings, want one:\n%s", got, out)
	}
}

func TestKindsOfExpectations(t *testing.T) {
	t.Parallel()
	const lag, satisfy = "\nexpect all within 1s answer fussy < 9", "\nall become 1\nexpect all within 1s satisfy r"
	for lines, want := range map[string]record.FailureKind{
		"all become 10" + lag:                                 "wrong-value",
		"alice become 1s\nbob become 10" + lag:                "wrong-value",
		"alice become 10\nbob become broken" + lag:            "wrong-value",
		"all become 10\nexpect all always 1s answer role < 9": "wrong-value",
		"alice become 1\nbob become 1s" + lag:                 "uncomparable",
		"alice become 1\nbob become broken" + lag:             "no-answer",
		"bob dawdle 1h\nexpect bob answer role = x":           "no-answer",
		"lab kill bob\nexpect bob answer role = x":            "peer-down",
		"x = 1s\nexpect $x < 9":                               "uncomparable",
		"rule r = role jq false" + satisfy:                    "unsatisfied",
		`rule r = role jq 'error("two leaders")'` + satisfy:   "unsatisfied",
		"rule r = role jq '.bob.a'" + satisfy:                 "rule-failed",
		"rule r = role jq 'length'" + satisfy:                 "rule-failed",
		`rule r = role jq '"x" * 1e9'` + satisfy:              "rule-failed",
	} {
		l, r, err := runSuite(t, "peers alice bob\n"+lines+"\n", testOptions{}, nil)
		if err != nil {
			t.Fatal(err)
		}
		if got := r.Steps[len(r.Steps)-1].FailureKind; got != want {
			t.Errorf("%s: got the kind %q, want %q\n%s", lines, got, want, l.out.String())
		}
	}
}
