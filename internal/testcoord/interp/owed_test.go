package interp

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

// TestOwedAnswers runs each suite with the line in brackets, which must pass without a warning, and without it, which must fail.
func TestOwedAnswers(t *testing.T) {
	t.Parallel()
	const asks = "alice emit ask id=1 / alice emit got id=1 / expect measure m max < 1s / lab sleep 1s / alice emit ask id=2 / "
	for _, lines := range []string{
		"measure m from ask to got / " + asks + "[alice emit got id=2] / expect measure m max < 1s",
		"measure m from ask to got / " + asks + "[alice emit failed id=2] / expect measure m max < 1s",
		"measure m from ask to got / " + asks + "[alice emit got id=2] / expect measure m count = 2",
		"measure m from ask to got / " + asks + "[lab restart alice] / expect measure m max < 1s",
		"measure m from ask to got within 5s / " + asks + "alice emit retry id=2 / [alice emit got id=2] / expect measure m max < 1s",
		"measure m from ask to got within 5s at origin / " + asks + "expect measure m max < 4s & / lab sleep 3s / [alice emit got id=2] / wait",
		"measure m from ask to got per id within 5s at origin / " + asks + "[alice emit got id=2] / expect measure m.reached mean = 1",
		"measure m from ask to got per id within 5s at others / alice emit ask id=1 / [bob emit got id=1] / expect measure m max < 1s",
		"measure m from ask to got / alice emit ask id=0 / alice emit hop id=0 / alice emit got id=0 / " + asks +
			"alice emit hop id=2 / [alice emit got id=2] / expect measure m max < 1s",
		"measure m from ask to got per id within 5s at others / alice emit ask id=1 / [bob emit got id=1] / expect measure m count = 1",
		"measure m from ask to got / alice emit ask id=1 / [alice emit got id=1] / lab sleep 1m / lab restart alice / " +
			"alice emit ask id=1 / alice emit got id=1 / expect measure m max < 1s",
		"measure m from ask to got / " + asks + "alice emit got id=2 / alice emit queued id=3 / alice emit ask id=3 / " +
			"[alice emit got id=3] / expect measure m max < 1s",
		"measure m from ask to got / alice emit ask id=1 / expect measure m max < 1s & / lab sleep 20ms / [alice emit got id=1] / wait",
		"all become ok / expect all always 1m answer role = ok & / lab sleep 1s / lab restart bob / [bob become ok 5s] / wait",
		"[alice become ok] / lab kill bob for 1m / expect all within 5s answer role = ok",
		"all become 1 / measure m of answer role / lab sleep 2m / lab restart all / all become 1 / [lab sleep 1m] / expect measure m again <= 2x",
		"faults between steps / lab freeze bob at 3s for 10ms / end / [lab sleep 5s] / alice noop",
	} {
		before, rest, _ := strings.Cut(lines, "[")
		answer, after, _ := strings.Cut(rest, "]")
		for _, given := range []string{answer, ""} {
			src := "peers alice bob\nall init\n" + strings.ReplaceAll(before+given+after, "/", "\n")
			l, r, _ := runSuite(t, src, testOptions{}, nil)
			if out := l.out.String(); r.OK() != (given != "") || r.OK() && strings.Contains(out, "warning") {
				t.Errorf("with the answer %q:\n%s", given, out)
			}
		}
	}
}

// TestMissingAnswerNeverPasses takes each row of the table that fails when carol goes wrong, and
// replaces her wrong answers with silence or errors.
func TestMissingAnswerNeverPasses(t *testing.T) {
	t.Parallel()
	// These ask her only after she has begun to fail: see the reasons 10 and 11.
	allowsErrors := regexp.MustCompile(`^! |^expect (at most )?1 of trio within 1s (answer|metric)`)
	rows, _ := readChecks(t)
	for _, c := range allChecks() {
		t.Run(c.title(), func(t *testing.T) {
			t.Parallel()
			cells := rows[c.title()]
			missesWrong := len(cells) > 1 && cells[1][0] == 'p'
			c.line = strings.Replace(c.line, "rate [60]", "rate [300]", 1) // so that all are seen to serve reads
			for _, f := range []fate{givesNothing, givesErrors} {
				// A check of the suite's own commands asks nobody.
				mayPass := missesWrong || c.commands != nil || f == givesErrors && allowsErrors.MatchString(c.title())
				got := runCell(t, c, scenario{first: isRight, second: f})
				if !mayPass && !slices.Contains(strings.Fields("B E U F M"), got.letter) {
					t.Errorf("got %s, want a failure\n%s", got.letter, got.story)
				}
			}
		})
	}
}

func TestErrorsAndAbsentValues(t *testing.T) {
	t.Parallel()
	const (
		never  = "expect all never 2s answer fussy = x & / lab sleep 1s / bob become broken / "
		agree  = "invariant all agree on fussy / lab sleep 1s / bob become broken / "
		down   = "faults for 70s & / lab kill bob at 1s for 1m / end / lab sleep 2s / "
		hidden = `all become '{"(not shown)":"T"}' / `
	)
	long := strings.Repeat("é", 300)
	differ := "all become " + long + "a / bob become " + long + "b / "
	for lines, want := range map[string]string{ // a part of the failure, or "" for a pass
		never + "wait":                 "there is no value at bob",
		never + "bob become ok 3s":     "",
		never + "lab kill alice carol": "",
		agree:                          "there is no value at bob",
		agree + "bob become ok 3s":     "",
		agree + "lab kill alice carol": "",
		"bob,carol become broken / expect 1 of all always 1s answer fussy = ok":                     "",
		down + "expect bob members lost = 0":                                                        "timed out after",
		hidden + "expect all answer role != x":                                                      "cannot compare",
		hidden + "expect all satisfy same":                                                          "is truncated",
		"invariant all satisfy same / lab sleep 1s / " + hidden:                                     "is truncated",
		differ + "expect all agree on role":                                                         "at character 301, alice has …é",
		differ + "expect all always 3s agree on role":                                               "éa but bob has …é",
		"alice emit e v=" + long + "a / bob emit e v=" + long + "b / expect all agree on event e v": "at character 301",
	} {
		src := "peers alice bob carol / rule same = role jq 'true' / all become ok / " + lines
		l, r, _ := runSuite(t, strings.ReplaceAll(src, " / ", "\n"), testOptions{}, nil)
		if out := l.out.String(); r.OK() != (want == "") || !strings.Contains(out, want) {
			t.Errorf("%s: want %q in:\n%s", lines, want, out)
		}
	}
}
