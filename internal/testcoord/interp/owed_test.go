package interp

import (
	"math/rand/v2"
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

// TestSilenceNeverPasses gives one peer a wrong value, and then takes its answers away.
func TestSilenceNeverPasses(t *testing.T) {
	t.Parallel()
	random := rand.New(rand.NewPCG(1, 1))
	for _, check := range []string{
		"expect all answer role = 1", "expect all always 20s answer role = 1", "expect all never 20s answer role = 9",
		"expect all agree on role", "expect 3 of all answer role = 1", "expect 0 of all always 1m answer role = 9",
		"retry all within 5s role until output = 1", "measure m of answer role\nexpect measure m max < 5",
	} {
		wrong := []string{"alice", "bob", "carol"}[random.IntN(3)]
		for _, silence := range []string{"", wrong + " dawdle 1h\n"} {
			src := "peers alice bob carol\nall become 1\n" + wrong + " become 9\n" + silence + check
			if l, r, _ := runSuite(t, src, testOptions{}, nil); r.OK() {
				t.Errorf("it passes:\n%s", l.out.String())
			}
		}
	}
}
