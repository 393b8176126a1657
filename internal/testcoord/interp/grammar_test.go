package interp

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"peerlab.example/peerlab/internal/record"
)

// TestPredicatesAgree gives one value to all predicates, and compares their verdicts with arithmetic.
func TestPredicatesAgree(t *testing.T) {
	t.Parallel()
	type number struct {
		text  string
		value float64
	}
	kinds := [][]number{
		{{"1.5", 1.5}, {"1.50", 1.5}, {"9", 9}, {"10", 10}, {"1e1", 10}, {"-2", -2}},
		{{"1m", 60}, {"60s", 60}, {"900ms", 0.9}, {"2s", 2}},
	}
	random := rand.New(rand.NewPCG(1, 1))
	for range 60 {
		kind := kinds[random.IntN(len(kinds))]
		a, b := kind[random.IntN(len(kind))], kind[random.IntN(len(kind))]
		tests := []struct {
			op, want string
			holds    bool
		}{
			{"=", b.text, a.value == b.value},
			{"!=", b.text, a.value != b.value},
			{"<", b.text, a.value < b.value},
			{">=", b.text, a.value >= b.value},
			{"=", `"` + b.text + `"`, a.text == b.text},
		}
		tt := tests[random.IntN(len(tests))]
		checks := []string{"alice within 1ms json role", "alice within 1ms answer role", "alice within 1ms answer status json role", "$v"}
		if !strings.Contains(tt.want, `"`) { // these have numbers, and no texts
			checks = append(checks, "measure m max", pick(a.value == 1.5, "alice within 1ms metric age_seconds", "$v"))
		}
		src := fmt.Sprintf("alice become %q\nalice emit got v=%[1]s\nv = alice role\nmeasure m of answer role\nalice status\n", a.text)
		for _, check := range checks {
			src += fmt.Sprintln("expect", check, tt.op, tt.want)
		}
		src += "expect alice within 1ms event got v" + tt.op + tt.want
		l, r, _ := runSuite(t, src, testOptions{RunOptions: RunOptions{KeepGoing: true}}, nil)
		for _, s := range r.Steps[5:] {
			if s.Status != pick(tt.holds, record.Passed, record.Failed) {
				t.Fatalf("with %s, %q should be %t:\n%s", a.text, s.Text, tt.holds, l.out.String())
			}
		}
	}
}

func TestFaultsEndByThemselves(t *testing.T) {
	t.Parallel()
	for fault, want := range map[string][]string{
		"kill alice for 2s": {"0s-1s", "3s-6s"}, "stop alice for 2s": {"0s-1s", "3s-6s"}, "freeze alice for 2s": {"0s-6s"},
		"kill alice for 0s": {"0s-6s"}, "loss 0%": {"0s-6s"}, "latency 0ms": {"0s-6s"}, "sleep 0s": {"0s-6s"},
	} {
		r := runSeed(t, 1, "peers alice bob\nall init\nlab sleep 1s\nlab "+fault+"\nlab sleep 5s\nalice noop\nexpect bob members alive = 2")
		if d := cmp.Diff(want, lives(r, "alice")); d != "" {
			t.Errorf("%s: processes (-want +got):\n%s", fault, d)
		}
	}
}

func TestLaterKillOutlastsATimedOne(t *testing.T) {
	t.Parallel()
	r := runSeed(t, 1, "peers alice bob\nlab kill alice for 5s\nlab sleep 1s\nlab restart alice\nlab kill alice\nlab sleep 9s")
	if got := lives(r, "alice"); len(got) != 2 {
		t.Errorf("got the processes %q, want two", got)
	}
}

func TestAThawEndsATimedFreeze(t *testing.T) {
	t.Parallel()
	mustPass(t, "peers alice bob\nlab freeze alice for 5s\nlab thaw alice\nfaults for 12s\nlab freeze alice at 1s for 10s\nend")
}

func TestAFieldMayBeNamedLikeAUnit(t *testing.T) {
	t.Parallel()
	mustPass(t, "measure m of event done size>100 ms\nalice emit done size=200 ms=7\nexpect measure m max = 7")
}

func TestColumnsAndIDs(t *testing.T) {
	t.Parallel()
	mustPass(t, "alice member list\nexpect alice json [].name = '[\"alice\",\"bob\"]'\nid = 0e12\nexpect $id != 0e34\n")
}
