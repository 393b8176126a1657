package suite

import (
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/record"
)

// verdictCase is a suite for alice, bob and carol with one rule, and " / " between its lines.
type verdictCase struct {
	src string
	// want is the result of the rule, its kind of failure, and the kind and peers of each gap.
	want string
}

func runVerdicts(t *testing.T, cases map[string]verdictCase) {
	t.Helper()
	for name, tt := range cases {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var opt testOptions
			opt.Faults = &kernel{} // fake peers have no events about faults
			l, r, err := runSuite(t, "peers alice bob carol\n"+strings.ReplaceAll(tt.src, " / ", "\n")+"\n", opt, nil)
			if got := verdictOfRule(r.Run); err != nil || got != tt.want {
				t.Errorf("got %q and error %v, want %q\n%s", got, err, tt.want, l.out.String())
			}
		})
	}
}

func verdictOfRule(r *record.Run) string {
	var parts []string
	add := func(result record.Result, kind record.FailureKind, gaps []record.Gap) {
		parts = append(parts, string(result), string(kind))
		for _, gap := range gaps {
			parts = append(parts, string(gap.Kind)+":"+strings.Join(gap.Peers, ","))
		}
	}
	for _, s := range r.Steps {
		add(s.Result, s.FailureKind, s.Gaps)
	}
	for _, i := range r.Invariants {
		add(i.Result, i.FailureKind, i.Gaps)
	}
	return strings.Join(strings.Fields(strings.Join(parts, " ")), " ")
}

func TestKindsAndGapsOfRules(t *testing.T) {
	t.Parallel()
	const one, two = "alice become leader / ", "alice,bob become leader / "
	runVerdicts(t, map[string]verdictCase{
		"too many":           {two + "expect 1 of all role = leader", "broken too-many-peers"},
		"too few":            {"expect 1 of all role = leader", "broken too-few-peers"},
		"too many, always":   {two + "expect 1 of all always 1s role = leader", "broken too-many-peers"},
		"too few, always":    {"expect 1 of all always 1s role = leader", "broken too-few-peers"},
		"too many events":    {"all emit won / expect 1 of all event won", "broken too-many-peers"},
		"too few events":     {"expect 1 of all event won", "broken too-few-peers"},
		"false at a peer":    {"invariant all answer role = leader / " + two + "all noop", "broken false-at-a-peer"},
		"different values":   {two + "carol become x / expect all agree on role", "broken disagreement"},
		"an empty value":     {two + "expect all agree on role", "broken disagreement"},
		"a named rule":       {two + "expect all satisfy one-leader", "broken unsatisfied"},
		"silence decides":    {one + "carol dawdle 1h / expect 1 of all role = leader", "broken no-answer"},
		"silence beside it":  {two + "carol dawdle 1h / expect 1 of all role = leader", "broken too-many-peers silent:carol"},
		"a peer never heard": {one + "carol dawdle 1h / expect at least 1 of all always 1s role = leader", "held silent:carol"},
		"a dead peer":        {one + "lab kill carol / expect at least 1 of all always 1s role = leader", "held"},
		"excused silence": {
			"invariant at most 1 of all role = leader / " + one + "lab sleep 1s / lab partition bob | alice / bob dawdle 1h",
			"held silent:bob",
		},
	})
}
