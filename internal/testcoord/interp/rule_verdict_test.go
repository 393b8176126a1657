package interp

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/record"
)

// verdictCase is a suite for alice, bob and carol with one rule, and " / " between its lines.
type verdictCase struct {
	src string
	// want is the result of the rule, its kind of failure, and the kind and peers of each warning.
	want string
}

// valueless matches the warning for peers that were never given a role. TestStrictNeedsValues is about those.
var valueless = regexp.MustCompile(` valueless:\S*`)

func runVerdicts(t *testing.T, cases map[string]verdictCase) {
	t.Helper()
	for name, tt := range cases {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var opt testOptions
			opt.Faults = &kernel{} // fake peers have no events about faults
			l, r, err := runSuite(t, "peers alice bob carol\n"+strings.ReplaceAll(tt.src, " / ", "\n")+"\n", opt, nil)
			if got := valueless.ReplaceAllString(verdictOfRule(r.Run), ""); err != nil || got != tt.want {
				t.Errorf("got %q and error %v, want %q\n%s", got, err, tt.want, l.out.String())
			}
		})
	}
}

func verdictOfRule(r *record.Run) string {
	var parts []string
	add := func(result record.Result, kind record.FailureKind, warnings []record.Warning) {
		parts = append(parts, string(result), string(kind))
		for _, warning := range warnings {
			parts = append(parts, string(warning.Kind)+":"+strings.Join(warning.Peers, ","))
		}
	}
	for _, s := range r.Steps {
		add(s.Result, s.FailureKind, s.Warnings)
	}
	for _, i := range r.Invariants {
		add(i.Result, i.FailureKind, i.Warnings)
	}
	return strings.Join(strings.Fields(strings.Join(parts, " ")), " ")
}

func TestKindsAndGapsOfRules(t *testing.T) {
	t.Parallel()
	const one, two = "alice become leader / ", "alice,bob become leader / "
	const late = "lab sleep 1s / carol become broken / lab sleep 1s"
	runVerdicts(t, map[string]verdictCase{
		"too many":           {two + "expect 1 of all role = leader", "broken too-many-peers"},
		"too few":            {"expect 1 of all role = leader", "broken too-few-peers"},
		"too many, always":   {two + "expect 1 of all always 1s role = leader", "broken too-many-peers"},
		"too few, always":    {"expect 1 of all always 1s role = leader", "broken too-few-peers"},
		"too many events":    {"all emit won / expect 1 of all event won", "broken too-many-peers"},
		"too few events":     {"expect 1 of all event won", "broken missing-event"},
		"false at a peer":    {"invariant all answer role = leader / " + two + "all noop", "broken false-at-a-peer"},
		"different values":   {two + "carol become x / expect all agree on role", "broken disagreement"},
		"an empty value":     {two + "expect all agree on role", "broken disagreement"},
		"a named rule":       {two + "expect all satisfy one-leader", "broken unsatisfied"},
		"silence decides":    {one + "carol dawdle 1h / expect 1 of all role = leader", "broken no-answer"},
		"silence beside it":  {two + "carol dawdle 1h / expect 1 of all role = leader", "broken too-many-peers"},
		"a peer never heard": {one + "carol dawdle 1h / expect at least 1 of all always 1s role = leader", "held"},
		"a dead peer":        {one + "lab kill carol / expect at least 1 of all always 1s role = leader", "held"},
		"errors in the end":  {"invariant at most 1 of all fussy = leader / " + one + late, "broken no-answer"},
		"errors, agreement":  {"invariant all agree on fussy / all become a / " + late, "broken no-answer"},
		"errors, never":      {"carol become broken 500ms / expect all never 1s answer fussy = x", "broken no-answer"},
		"never a value":      {"invariant all agree on role / " + two + "lab sleep 1s", "held"},
		"a lost value":       {"invariant all agree on role / all become a / lab sleep 1s / carol become ''", "broken no-answer"},
		"a value comes back": {
			"invariant all within 20s agree on role / all become a / lab sleep 1s / carol become '' / carol become a 15s", "held",
		},
		"sometimes, too late": {"all dawdle 200ms / " + one + "sometimes all answer role = leader", "silent:"},
		"sometimes, a rule":   {"all dawdle 200ms / " + one + "sometimes 1 of all role = leader", "silent:"},
		"sometimes, one late": {"bob dawdle 200ms / sometimes all answer role = leader", ""},
		"sometimes, in time":  {one + "sometimes all answer role = x", ""},
		"a restart ends a hang": {
			"invariant at most 1 of all role = leader / " + one + "lab sleep 1s / bob dawdle 1h / lab sleep 9s / lab kill bob / lab restart bob",
			"held silent:bob",
		},
		"a hang ends, never": {
			"bob dawdle 1h / expect all never 20s answer role = x & / lab sleep 12s / bob dawdle 0s / wait", "held silent:bob",
		},
		"a hang during a fault, never": {
			"lab partition bob | alice for 12s / bob dawdle 1h / expect all never 20s answer role = x & / lab sleep 12s / bob dawdle 0s / wait",
			"held",
		},
		"a short hang": {
			"invariant at most 1 of all role = leader / " + one + "lab sleep 1s / bob dawdle 1h / lab sleep 3s / lab kill bob / lab restart bob",
			"held",
		},
		"a hang during a fault": {
			"invariant at most 1 of all role = leader / " + one + "lab partition bob | alice for 20s / bob dawdle 1h / " +
				"lab sleep 22s / lab kill bob / lab restart bob",
			"held",
		},
		"excused silence": {
			"invariant at most 1 of all role = leader / " + one + "lab sleep 1s / lab partition bob | alice / bob dawdle 1h",
			"held silent:bob",
		},
	})
}

func TestAgreementOnMovingValues(t *testing.T) {
	t.Parallel()
	const (
		same, run    = "invariant all agree on role / ", " / lab sleep 10s"
		slow, fast   = "all move hN 500ms / ", "all move hN 1ms / "
		counts, fork = "all move N 1ms / ", "broken disagreement"
		then         = "lab sleep 3s / "
	)
	runVerdicts(t, map[string]verdictCase{
		"equal":                   {same + slow + "all noop" + run, "held"},
		"a lag":                   {same + slow + "bob move hN 500ms 600ms / carol move hN 500ms 900ms" + run, "held"},
		"a lag and a slow client": {same + slow + "all dawdle 200ms / bob move hN 500ms 700ms" + run, "held"},
		"a lag within the limit":  {"invariant all within 3s agree on role / " + slow + "bob move hN 500ms 2500ms" + run, "held"},
		"a lag beyond the limit":  {same + slow + "bob move hN 500ms 2500ms" + run, fork},
		"a lag and a pause":       {same + slow + "bob move hN 500ms 600ms / " + then + "lab freeze bob / " + then + "lab thaw bob" + run, "held"},
		"one peer hangs for a while": {
			same + slow + "bob dawdle 2500ms 3100ms / bob dawdle 0s 4s" + run, "held",
		},
		"a peer catches up after errors": {
			"invariant all agree on fussy / all become a / " + then + "bob become broken / alice,carol become c / " + then +
				"bob become a / bob become b 300ms / bob become c 600ms" + run, "held",
		},
		"a peer catches up after silence": {
			same + "all become a / " + then + "bob dawdle 1h / " + then + "alice,carol become c / bob become b / bob dawdle 0s / " +
				"bob become c 2800ms" + run, "held",
		},
		"all fork":                    {same + "all move ${SELF}N 500ms" + run, fork},
		"one forks later":             {same + slow + then + "carol move otherN 500ms" + run, fork},
		"the first forks later":       {same + slow + then + "alice move otherN 500ms" + run, fork},
		"a fork in the last step":     {same + slow + then + "carol move otherN 500ms", fork},
		"a fork and a slow client":    {same + "all dawdle 200ms / all move hN 900ms / " + then + "carol move otherN 900ms" + run, fork},
		"a fork that heals in time":   {same + slow + then + "carol move otherN 500ms / lab sleep 800ms / " + slow + "all noop" + run, "held"},
		"one is stuck":                {same + slow + then + "carol become h1" + run, fork},
		"one is stuck among fast":     {same + fast + then + "carol become h1" + run, fork},
		"a counter lags":              {same + counts + "bob move N 1ms 333ms / carol move N 1ms 7ms 500ms" + run, "held"},
		"a counter lags, and is slow": {same + counts + "bob move N 1ms 600ms / bob dawdle 900ms" + run, "held"},
		"a counter falls behind":      {same + counts + then + "bob move N 1ms 2s" + run, fork},
		"counters are far apart":      {same + "alice,carol move N 1ms / bob move 9N 1ms" + run, fork},
		"a counter is stuck":          {same + counts + then + "bob become 63000" + run, fork},
		"too fast, after agreement":   {same + fast + then + "carol move hN 1ms 5s" + run, "held uncompared:alice,carol"},
		"too fast from the start":     {same + "all move ${SELF}N 1ms" + run, "empty uncompared:alice,bob,carol"},
		"batches from a fast peer":    {same + fast + then + "alice move hN 1ms 3ms 400ms / bob move hN 1ms 7ms 400ms" + run, "held uncompared:alice,bob,carol"},
		"always equal":                {fast + "expect all always 5s agree on role", "held"},
		"always, a fork":              {"all dawdle 100ms / all move ${SELF}N 700ms / expect all always 5s agree on role", fork},
		"always, a short fast fork":   {"all dawdle 90ms / all move ${SELF}N 1ms / expect all always 500ms agree on role", "empty unconfirmed:alice,bob,carol"},
		"always, a counter lags":      {"all dawdle 90ms / " + counts + "bob move N 1ms 33ms / expect all always 5s agree on role", "held unconfirmed:alice,bob,carol"},
		"within, a fork":              {"all move ${SELF}N 500ms / expect all agree on role", fork},
		"within, a lag":               {slow + "bob move hN 500ms 200ms / expect all agree on role", "held"},
		"within, values never equal":  {counts + "bob move N 1ms 33ms / expect all agree on role", fork + " uncompared:alice,bob,carol"},
	})
}

// TestLateAnswersAreNoFork has two peers that miss several values, and one that lags. Which values the lab sees depends
// on the order of equal timers, so it may warn that it could not compare some.
func TestLateAnswersAreNoFork(t *testing.T) {
	t.Parallel()
	var opt testOptions
	opt.Faults = &kernel{} // fake peers have no events about faults
	l, r, err := runSuite(t, `peers alice bob carol
invariant all agree on role
all move hN 500ms
bob move hN 500ms 900ms
lab sleep 3s
alice,carol dawdle 3s
lab sleep 3s
all dawdle 0s
lab sleep 10s
`, opt, nil)
	if got, _, _ := strings.Cut(verdictOfRule(r.Run), " uncompared:"); err != nil || got != "held" {
		t.Errorf("got %q and error %v, want that the rule holds\n%s", got, err, l.out.String())
	}
}

func TestSlowClient(t *testing.T) {
	t.Parallel()
	const (
		lead    = "alice become leader / lab sleep 1s / "
		overlap = lead + "bob become leader / lab sleep %s / bob become x / lab sleep 2s"
		// The old leader's last answer is still the latest one when the new leader answers.
		handover = "alice become x 513ms / bob become leader 714ms / " +
			"bob become x 1627ms / alice become leader 1828ms / lab sleep 2500ms / "
	)
	for _, r := range []struct{ line, kind, peers string }{
		{"invariant at most 1 of all role = leader", "too-many-peers", "alice,bob"},
		{"invariant all satisfy one-leader", "unsatisfied", "alice,bob,carol"},
	} {
		with := func(delay string) string { return r.line + " / all dawdle " + delay + " / lab sleep 4s / " }
		t.Run(r.kind, func(t *testing.T) {
			t.Parallel()
			runVerdicts(t, map[string]verdictCase{
				"a long overlap":     {with("200ms") + fmt.Sprintf(overlap, "3s"), "broken " + r.kind},
				"a very slow client": {with("1s") + fmt.Sprintf(overlap, "6s"), "broken " + r.kind},
				"a short overlap":    {with("200ms") + fmt.Sprintf(overlap, "600ms"), "held unconfirmed:" + r.peers},
				"a longer one among short ones": { // as with a token, by chance
					with("200ms") + fmt.Sprintf(overlap, "2500ms") + strings.Repeat(" / "+fmt.Sprintf(overlap, "600ms"), 5),
					"held unconfirmed:" + r.peers,
				},
				"a suspect is killed": {with("200ms") + lead + "bob become leader / lab sleep 850ms / lab kill bob", "held unconfirmed:" + r.peers},
				"clean handovers":     {with("200ms") + lead + strings.Repeat(handover, 20) + "all noop", "held"},
				"a token that flies": {
					with("200ms") + "bob dawdle 263ms / alice move token 7ms / bob move token 7ms 7ms / lab sleep 5m",
					"held unconfirmed:" + r.peers,
				},
			})
		})
	}
	runVerdicts(t, map[string]verdictCase{
		"the rule ends meanwhile": {
			"all dawdle 200ms / " + lead + "bob become leader 500ms / bob become x 1500ms / expect at most 1 of all always 1s role = leader",
			"held unconfirmed:alice,bob",
		},
		"a long difference": {
			"all dawdle 200ms / all become a / bob become b 1s / bob become a 4s / expect all always 5s agree on role", "broken disagreement",
		},
		"a short difference": {
			"all dawdle 200ms / all become a / bob become b 1s / bob become a 2s / expect all always 5s agree on role",
			"held unconfirmed:alice,bob,carol",
		},
	})
}
