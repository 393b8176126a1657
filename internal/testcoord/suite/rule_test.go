package suite

import (
	"strings"
	"testing"
)

func TestMistakesInRules(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]string{
		"expect 3 of all metric members = 1":                   "peer count is 3, but this line selects only 2 peers",
		"invariant at most 2 of all !bob event elected":        "peer count is 2, but this line selects only 1 peer",
		"expect alice agree on member count":                   "needs at least two peers",
		"expect at least 0 of all event x":                     "always true",
		"expect at most 1 all event x":                         `missing "of" and peers`,
		"expect at most one of all event x":                    `"one" is not a whole number`,
		"expect 1 of metric members = 1":                       "missing peers at the start of the rule",
		"expect 1 of all metric leader = 1":                    `unknown metric "leader"`,
		"expect 1 of all metrik members = 1":                   `"metrik" is not a predicate`,
		"invariant 1 of all answer role = leader":              `unknown command "role"`,
		`invariant all agree on "member cuont"`:                "cuont",
		"expect 1 of all member count":                         "or a comparison; example: answer",
		"expect 1 of all member count > few":                   `"few" is not a number`,
		"expect 1 of all never 5s event lost":                  `"never" is not allowed in a rule`,
		"expect 1 of all event lost as x &":                    `"as" does not work`,
		"expect all agree member count":                        `missing "on"`,
		"expect 2 of all agree on member count":                `"agree" takes peers, not a count`,
		"invariant agree on member count":                      `missing peers before "agree"`,
		"invariant all agree on event put per index":           "missing field to agree on",
		"invariant at most 1 of all event lost per term":       `unknown field "term"`,
		"invariant at most 1 of all event lost x 2":            "counts only grow",
		"invariant at most 1 of any 2 event lost":              "a fixed set of peers",
		"invariant at most 1 of all output = x":                "cannot refer to the previous command",
		"invariant at most 1 of all within 1s event lost":      `"within" is not allowed`,
		"invariant at most 1 of all always 1s event lost":      `takes no "always"`,
		"invariant at most 1 of all event lost peer=$SEED":     "the only variables allowed are params",
		"invariant at most 1 of alice,dave metric members = 1": `unknown peer "dave"`,
	} {
		if _, err := parse("a.lab", "peers alice bob\n"+line+"\n"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", line, err, want)
		}
	}
}

// TestLongCommandInVariable checks the error for a command that is longer than the variable that holds it.
func TestLongCommandInVariable(t *testing.T) {
	t.Parallel()
	_, err := parse("x.lab", "param c = \"no-such-command\"\nexpect alice answer \"$c\" x = 1")
	if want := `unknown command "no-such-command"`; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got error %v, want %q", err, want)
	}
}
