package interp

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"peerlab.example/peerlab/internal/record"
)

// TestFaultsBeforeFailures checks that each kind of failure lists the fault before it,
// and not the one after it.
func TestFaultsBeforeFailures(t *testing.T) {
	t.Parallel()
	const (
		before = "peers alice bob carol\nall init\nlab sleep 1s\nlab freeze carol\nlab sleep 1s\nlab thaw carol\nlab sleep 1s\n"
		after  = "\nlab sleep 10s\nlab kill carol\nlab sleep 5s\n"
	)
	for name, tt := range map[string]struct{ steps, peers string }{
		"a command":           {"alice,bob within 1s sleep $I", "bob"},
		"a passed command":    {"! bob noop", "bob"},
		"an expectation":      {"bob echo a\nalice echo b\nexpect alice,bob output = b", "bob"},
		"a retry":             {"retry bob within 1s fail", "bob"},
		"a rule":              {"alice,bob become leader\nexpect at most 1 of all always 20s answer role = leader &", "alice bob"},
		"a rule as invariant": {"invariant at most 1 of all answer role = leader\nalice,bob become leader", "alice bob"},
		"an invariant":        {"invariant no-false-death\nalice accuse bob", "alice bob"},
		"a step for no peer":  {"bob noop\nlab heal nothing", ""},
		"a death":             {"lab sleep 1s", "bob"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			opt := testOptions{RunOptions: RunOptions{KeepGoing: true}}
			l, r, _ := runSuite(t, before+tt.steps+after, opt, func(l *fakeLab, _ context.CancelFunc) {
				if name == "a death" {
					time.Sleep(3500 * time.Millisecond)
					l.runner.get("bob").die()
				}
			})
			failed := r.Failures()
			if len(failed) != 1 {
				t.Fatalf("want one failure\n%s", &l.out)
			}
			const fault = "freeze carol, from 1.000 s to 2.000 s"
			if d := cmp.Diff([]string{fault}, failed[0].Faults) + cmp.Diff(tt.peers, strings.Join(failed[0].Peers, " ")); d != "" {
				t.Errorf("%s\n%s", d, &l.out)
			}
			if failed[0].Timeline == nil {
				wantOutput(t, l, "fault   "+fault)
			} else {
				wantOutput(t, l, "fault   1.000 s  freeze carol, until 2.000 s")
			}
		})
	}
}

// TestNoFaultsBeforeTheStart checks that a rule that breaks at the time 0 lists no later fault.
func TestNoFaultsBeforeTheStart(t *testing.T) {
	t.Parallel()
	const fault = "lab sleep 1s\nlab kill bob\nlab sleep 1s\n"
	for _, steps := range []string{
		"invariant at most 1 of all answer role != leader\n" + fault,
		"invariant at most 1 of all event elected\nall emit elected\n" + fault,
		"all emit elected\n" + fault + "expect at most 1 of alice,carol always 1s event elected\n",
	} {
		l, r, _ := runSuite(t, "peers alice bob carol\n"+steps, testOptions{}, nil)
		if failed := r.Failures(); len(failed) != 1 || len(failed[0].Faults) > 0 {
			t.Errorf("want one failure without faults\n%s", &l.out)
		}
	}
}

// TestFaultsBeforeEvidence checks that the operations of a verdict without a time tell the time.
func TestFaultsBeforeEvidence(t *testing.T) {
	t.Parallel()
	l, _, _ := runSuite(t, "peers alice bob\nlab sleep 1s\nlab kill alice\nlab sleep 2s\nlab kill bob\n", testOptions{}, nil)
	ops := []record.Operation{{Start: 1, End: 2 * time.Second}, {Start: 2, End: time.Minute, Err: "no answer"}}
	got := l.c.explainInvariant(record.Verdict{Evidence: &record.Evidence{Operations: ops}}, checkTopic{}).Faults
	if want := []string{"kill alice (process only), since 1.000 s"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// TestFailuresOfTheFinalState checks which failures point to the last change, and which are about members.
func TestFailuresOfTheFinalState(t *testing.T) {
	t.Parallel()
	const before = "peers alice bob\nall init\nlab sleep 1s\nalice emit elected\nlab sleep 20s\n"
	for line, want := range map[string]struct {
		focus   time.Duration
		members bool
	}{
		"retry bob within 1s fail":                       {time.Second, false},
		"expect bob within 1s event elected":             {time.Second, false},
		"expect 1 of all within 1s answer role = leader": {time.Second, false},
		"bob fail":                                          {21 * time.Second, false},
		"expect bob always 1s event elected":                {21 * time.Second, false},
		"expect bob within 1s members alive = 5":            {0, true},
		"retry bob within 1s member count until output = 5": {0, true},
		"expect 1 of all within 1s metric members = 5":      {0, true},
		"invariant no-false-death\nalice accuse bob":        {21 * time.Second, true},
	} {
		l, r, _ := runSuite(t, before+line+"\n", testOptions{}, nil)
		if failed := r.Failures(); len(failed) != 1 || failed[0].Focus().Round(time.Second) != want.focus || failed[0].AboutMembers != want.members {
			t.Errorf("%s: got the failures %+v, want one with %+v\n%s", line, failed, want, &l.out)
		}
	}
}

// TestStatesAreShownOnce checks that a failure has lines with states only if its other lines lack them.
func TestStatesAreShownOnce(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]int{
		"expect 1 of all within 1s answer role = leader":             0,
		"expect 1 of all within 1s status json role = leader":        2,
		"expect all within 1s answer role = leader":                  0,
		"expect all within 1s answer status json role = leader":      2,
		"expect all within 1s metric heard_total = 1":                0,
		"invariant at most 1 of all status json role != leader":      2,
		"rule no = role jq 'false'\nexpect all within 1s satisfy no": 2,
	} {
		l, r, _ := runSuite(t, "peers alice bob\n"+line+"\nlab sleep 1s\n", testOptions{}, nil)
		if failed := r.Failures(); len(failed) != 1 || len(failed[0].States) != want {
			t.Errorf("%s: want one failure with %d states\n%s", line, want, &l.out)
		}
	}
}

// TestChangesBetweenTwoRules checks that a change is not dated by the start of the rule that finds it.
func TestChangesBetweenTwoRules(t *testing.T) {
	t.Parallel()
	const suite = "peers alice\nalice become up\nlab sleep 1s\nexpect alice answer role = up\nlab sleep 1s\nalice become down\n%s" +
		"lab sleep 20s\nexpect alice within 1s answer role = up\n"
	for step, want := range map[string]string{
		"":                     "change at 22.000 s: alice changed its answer to role (or earlier: not sampled since 1.000 s)",
		"alice emit elected\n": "change at 2.000 s: alice logged elected",
	} {
		l, _, _ := runSuite(t, fmt.Sprintf(suite, step), testOptions{}, nil)
		wantOutput(t, l, want, `"up" → "down" (or earlier: not sampled since 1.000 s)`)
	}
}
