package interp

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/crew"
)

// runSuite runs a suite with fake peers in virtual time.
func runSuite(t *testing.T, src string, opt testOptions, during func(l *fakeLab, cancel context.CancelFunc)) (*fakeLab, *result, error) {
	t.Helper()
	var l *fakeLab
	var r *result
	var err error
	synctest.Test(t, func(t *testing.T) {
		if l = newLab(t, src, opt); opt.Prepare != nil {
			opt.Prepare(l.runner)
		}
		ctx, cancel := context.WithCancel(context.Background())
		defer cancel()
		if during != nil {
			go during(l, cancel)
		}
		r, err = l.run(ctx)
	})
	return l, r, err
}

// statuses returns "LINE STATUS" for each step, and then for each invariant.
func statuses(r *result) []string {
	words := map[record.Status]string{record.Passed: "ok", record.Failed: "FAIL", record.Skipped: "skip"}
	var out []string
	for _, s := range r.Steps {
		out = append(out, fmt.Sprintf("%d %s", s.Line, words[s.Status]))
	}
	for _, i := range r.Invariants {
		word := "ok"
		if !i.OK {
			word = "FAIL"
		}
		out = append(out, fmt.Sprintf("%d %s", i.Line, word))
	}
	return out
}

func wantStatuses(t *testing.T, l *fakeLab, r *result, want ...string) {
	t.Helper()
	if d := cmp.Diff(want, statuses(r)); d != "" {
		t.Errorf("steps (-want +got):\n%s\n%s", d, l.out.String())
	}
}

func wantOutput(t *testing.T, l *fakeLab, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(l.out.String(), part) {
			t.Errorf("no %q in:\n%s", part, l.out.String())
		}
	}
}

func TestPass(t *testing.T) {
	t.Parallel()
	l, r, err := runSuite(t, `suite "all of it"
peers alice bob carol
section "everyone is here"
all init
expect all members alive = 3
expect alice members include carol
section "talk"
alice msg "left side"
expect bob,carol within 2s event message from=alice text="left side"
expect bob event message from~^al x 1
expect alice never 1s event message from=alice
alice echo two words
expect alice output = "two words"
expect alice output ~ /^two +words$/
bob member list
expect bob json [1].name = bob
expect bob json [1].state != alive
bob member count
expect bob json . >= 3
! carol fail
? carol fail
? carol noop
lab sleep 10ms
section "going"
carol quit
expect alice,bob members left = 1
expect all members exclude carol
lab kill bob
expect alice members lost = 1
lab restart bob
bob init
expect all within 1s members alive = 2
`, testOptions{}, nil)
	if err != nil || !r.OK() || r.Passed != 27 {
		t.Errorf("error %v, result %+v, want a passed run\n%s", err, r, l.out.String())
	}
	wantOutput(t, l, "== everyone is here", "PASS all of it  3 peers, 27 steps")
	if len(r.Sections) != 3 || r.Sections[1].Duration < time.Second {
		t.Errorf("got sections %+v, want 3, and at least 1s for the second", r.Sections)
	}
}

func TestPrototypeFilters(t *testing.T) {
	t.Parallel()
	const suite = "alice init\nbob init\nalice testfilter messagesView 1 <bob> test\nbob testfilter messagesView 0 <bob\nbob msg test\n"
	l, r, _ := runSuite(t, suite, testOptions{}, nil)
	if !r.OK() || r.Passed != 5 {
		t.Errorf("result %+v, want 5 passed steps\n%s", r, l.out.String())
	}
	wantOutput(t, l, "command  alice init  OK\ncommand  bob init  OK\ncommand  bob msg test  OK\n"+
		"event  alice messagesView 1 <bob> test  OK\nevent  bob messagesView 0 <bob  OK\nPASS")

	l, r, _ = runSuite(t, suite+"bob msg test\n", testOptions{}, nil)
	if r.OK() || r.Failed != 1 {
		t.Errorf("with one line too many, the result is %+v, want 1 failed step", r)
	}
	wantOutput(t, l, "event  alice messagesView 1 <bob> test  FAILED", "wanted  within 5s  exactly 1 line beginning with", "2 such events",
		`shown text="<bob> test" view=messages`)
}

func TestSkippedFilters(t *testing.T) {
	t.Parallel()
	_, r, _ := runSuite(t, "all testfilter messagesView 0 hi\nalice fail\nbob noop\n", testOptions{}, nil)
	if r.Failed != 1 || r.Skipped != 3 {
		t.Errorf("%d steps failed and %d were skipped, want 1 and 3: %+v", r.Failed, r.Skipped, r.Steps)
	}
}

func TestChangeFilters(t *testing.T) {
	t.Parallel()
	l, r, err := runSuite(t, "alice testfilter messagesView 9 hi\nbob testfilter messagesView 0 hi\nalice testreset\nall testfilters\n", testOptions{}, nil)
	if err != nil {
		t.Error(err)
	}
	wantStatuses(t, l, r, "3 ok", "4 ok", "2 ok")
	if d := cmp.Diff([]string{"bob messagesView 0 hi"}, r.Steps[1].Details); d != "" {
		t.Errorf("-want +got:\n%s", d)
	}
}

// TestFilterSettles checks that filters wait for a late line, and notice an unexpected line shortly
// after the last step.
func TestFilterSettles(t *testing.T) {
	t.Parallel()
	for shouts, want := range map[int]bool{0: false, 1: true, 2: false} {
		_, r, _ := runSuite(t, "alice testfilter messagesView 1 hi\nalice noop\n"+strings.Repeat("alice shout hi\n", shouts), testOptions{}, nil)
		if r.OK() != want {
			t.Errorf("after %d shouts: passed %v, want %v: %+v", shouts, r.OK(), want, r)
		}
	}
}

func TestExpectFails(t *testing.T) {
	t.Parallel()
	l, r, err := runSuite(t, "peers alice bob\nall init\nexpect all within 3s members alive = 3\nalice noop\n", testOptions{}, nil)
	if err != nil || r.OK() {
		t.Errorf("passed %v, error %v, want a failed run", r.OK(), err)
	}
	wantStatuses(t, l, r, "2 ok", "3 FAIL", "4 skip")
	if got := r.Steps[1].Duration; got != 3*time.Second {
		t.Errorf("the expectation took %s, want 3s", got)
	}
	wantOutput(t, l, "timed out after 3s", "wanted  within 3s  members alive = 3", "seen    alice  2 alive (alice bob)",
		"joined peer=bob", "FAIL test  2 peers, 3 steps, 1 failed, 1 skipped")
}

func TestNeverFailsAtOnce(t *testing.T) {
	t.Parallel()
	l, r, _ := runSuite(t, "alice shout hi\nexpect alice never 10s event shown text=hi\n", testOptions{}, nil)
	wantStatuses(t, l, r, "1 ok", "2 FAIL")
	if got := r.Steps[1].Duration; got > time.Second {
		t.Errorf("the expectation took %s, want a failure at once", got)
	}
	// Lines from before the step do not count.
	l, r, _ = runSuite(t, "alice shout hi\nlab sleep 1s\nexpect alice never 3s event shown text=hi\n", testOptions{}, nil)
	wantStatuses(t, l, r, "1 ok", "2 ok", "3 ok")
}

func TestHopelessExpectation(t *testing.T) {
	t.Parallel()
	for _, expect := range []string{"output = yes", "output ~ ^y", "json . = 4", "json a.b = 4", "json [3] != 4", "json . != 4"} {
		l, r, _ := runSuite(t, "alice echo no\nexpect alice within 1m "+expect+"\n", testOptions{}, nil)
		wantStatuses(t, l, r, "1 ok", "2 FAIL")
		if r.Steps[1].Duration > time.Second {
			t.Errorf("%s took %s, want a failure at once", expect, r.Steps[1].Duration)
		}
	}
}

func TestCommandFails(t *testing.T) {
	t.Parallel()
	l, r, _ := runSuite(t, "alice noop\nalice fail\nalice noop\n", testOptions{RunOptions: RunOptions{KeepGoing: true}, Color: true}, nil)
	wantStatuses(t, l, r, "1 ok", "2 FAIL", "3 ok")
	wantOutput(t, l, "this command always fails", "alice | tried[31m hard", "\x1b[31mFAIL")
	l, r, _ = runSuite(t, "! alice noop\nalice noop\n", testOptions{}, nil)
	wantStatuses(t, l, r, "1 FAIL", "2 skip")
	wantOutput(t, l, "the command passed, but should have failed")
}

func TestCommandTimesOut(t *testing.T) {
	t.Parallel()
	l, r, _ := runSuite(t, "peers alice bob\nalice,bob within 2s sleep 1m\n? alice sleep 1m\nbob sleep 1s\n", testOptions{RunOptions: RunOptions{KeepGoing: true}}, nil)
	wantStatuses(t, l, r, "2 FAIL", "3 FAIL", "4 ok")
	if a, b := r.Steps[0].Duration, r.Steps[1].Duration; a != 2*time.Second || b != 30*time.Second {
		t.Errorf("the steps took %s and %s, want 2s and 30s", a, b)
	}
	wantOutput(t, l, "not done within 2s", "not done within 30s")
}

func TestCommandMayTimeOut(t *testing.T) {
	t.Parallel()
	src := "peers alice\n! alice for 2s sleep 1m\n! alice for 2s sleep 1s\n! alice within 2s sleep 1m\n"
	l, r, _ := runSuite(t, src, testOptions{RunOptions: RunOptions{KeepGoing: true}}, nil)
	wantStatuses(t, l, r, "2 ok", "3 FAIL", "4 FAIL")
}

func TestSuiteTimesOut(t *testing.T) {
	t.Parallel()
	l, r, err := runSuite(t, "timeout 5s\nalice sleep 20s\nalice noop\n", testOptions{}, nil)
	wantStatuses(t, l, r, "2 FAIL", "3 skip")
	if err != nil || r.OK() || r.Duration > 6*time.Second {
		t.Errorf("error %v, result %+v, want a failed run", err, r)
	}
	wantOutput(t, l, "the suite was not done within 5s")
}

// TestTimeOutIsNoVerdict checks that an expectation fails at the limit of the suite as a command does.
// Otherwise, explore would take a system that hangs for a check that gave up.
func TestTimeOutIsNoVerdict(t *testing.T) {
	t.Parallel()
	l, r, _ := runSuite(t, "timeout 5s\nexpect alice within 20s event lost\n", testOptions{}, nil)
	if s := r.Steps[0]; s.Status != record.Failed || s.Result != "" {
		t.Errorf("got %s with the result %q, want a failure without one", s.Status, s.Result)
	}
	wantOutput(t, l, "the suite was not done within 5s", "seen    alice")
}

// TestTimeOutBetweenSteps reaches the limit after a step that passes, as a slow "lab stop" does.
func TestTimeOutBetweenSteps(t *testing.T) {
	t.Parallel()
	slow := testOptions{Follow: func(c record.Change) {
		if s := c.Step; s != nil && s.Text == "alice echo slow" && s.Status == record.Passed {
			time.Sleep(time.Minute)
		}
	}}
	for steps, want := range map[string][]string{
		"alice echo slow\nsection \"last\"\nalice noop\nalice noop": {"2 ok", "4 FAIL", "5 skip"},
		"repeat 3\nalice echo slow\nend\nalice noop":                {"3 ok", "3 FAIL", "5 skip"},
		"cleanup\nalice echo slow\nalice noop\nalice noop\nend":     {"3 ok", "4 FAIL", "5 skip"},
	} {
		l, r, _ := runSuite(t, "timeout 5s\n"+steps+"\n", slow, nil)
		wantStatuses(t, l, r, want...)
		if strings.HasPrefix(steps, "cleanup") {
			wantOutput(t, l, "the cleanup timed out after")
		} else {
			wantOutput(t, l, "the suite was not done within")
		}
	}
}

// TestTimeOutDuringInvariants checks that a rule does not hold only because the limit has ended its questions.
func TestTimeOutDuringInvariants(t *testing.T) {
	t.Parallel()
	for steps, want := range map[string][]string{
		"invariant at most 1 of all role = leader\nall dawdle 2s\nall become leader": {"4 ok", "5 ok", "3 FAIL"},
		"invariant all within 1m agree on role\nall become $SELF":                    {"4 ok", "3 FAIL"},
		"invariant all agree on role\nall become up\nlab sleep 1m":                   {"4 ok", "5 FAIL", "3 ok"},
	} {
		l, r, _ := runSuite(t, "peers alice bob\ntimeout 10s\n"+steps+"\n", testOptions{}, nil)
		wantStatuses(t, l, r, want...)
		wantOutput(t, l, "the suite was not done within 10s")
	}
}

// TestDeath checks that the death of a peer ends every step that waits for it, and fails the run.
func TestDeath(t *testing.T) {
	t.Parallel()
	const head = "peers alice bob\nall init\n"
	for _, step := range []string{"bob sleep 20s", "all sleep 20s", "expect bob within 20s members alive = 9", "expect all never 20s members alive = 9"} {
		l, r, err := runSuite(t, head+step+"\nalice noop\n", testOptions{}, func(l *fakeLab, _ context.CancelFunc) {
			time.Sleep(time.Second)
			l.runner.get("bob").die()
		})
		wantStatuses(t, l, r, "2 ok", "3 FAIL", "4 skip")
		if err != nil || len(r.Problems) != 1 {
			t.Errorf("%s: error %v, result %+v, want 1 problem", step, err, r)
		}
		wantOutput(t, l, "FAIL bob died: signal: killed\n     | bob says its last words")
		if limit := 25 * time.Second; strings.HasPrefix(step, "all") == (r.Steps[1].Duration < limit) && r.Duration > limit {
			t.Errorf("%s: the run took %s, want at most %s", step, r.Duration, limit)
		}
	}
	// If no step waits for the dead peer, the run fails after the current step.
	l, r, _ := runSuite(t, head+"alice sleep 3s\nalice noop\n", testOptions{}, func(l *fakeLab, _ context.CancelFunc) {
		time.Sleep(time.Second)
		l.runner.get("bob").die()
	})
	wantStatuses(t, l, r, "2 ok", "3 ok", "4 skip")
	if r.OK() {
		t.Error("the run passed, want a failed run")
	}
}

func TestEndedPeers(t *testing.T) {
	t.Parallel()
	l, r, _ := runSuite(t, `peers alice bob
all init
lab stop bob
expect alice members left = 1
all noop
expect bob event joined peer=bob
bob noop
lab kill bob
expect bob members alive = 3
lab restart alice bob
all init
expect all members alive = 2
`, testOptions{RunOptions: RunOptions{KeepGoing: true}}, nil)
	wantStatuses(t, l, r, "2 ok", "3 ok", "4 ok", "5 ok", "6 ok", "7 FAIL", "8 FAIL", "9 FAIL", "10 ok", "11 ok", "12 ok")
	wantOutput(t, l, "bob has ended (stop)")
	if l.runner.count != 4 {
		t.Errorf("%d processes were started, want 4", l.runner.count)
	}
}

func TestInterrupt(t *testing.T) {
	t.Parallel()
	l, r, err := runSuite(t, "peers alice bob\nall sleep 20s\nalice noop\n", testOptions{}, func(_ *fakeLab, cancel context.CancelFunc) {
		time.Sleep(time.Second)
		cancel()
	})
	wantStatuses(t, l, r, "2 FAIL", "3 skip")
	if err == nil || !r.Interrupted || r.Duration > 2*time.Second {
		t.Errorf("error %v, result %+v, want an interrupted run within 2s", err, r)
	}
	wantOutput(t, l, "interrupted", "FAIL test")
}

// TestTimeoutAtTheStart checks a timeout that ends before the peers have started. The suite
// fails, but Run returns no error.
func TestTimeoutAtTheStart(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		l := newLab(t, "timeout 2s\npeers alice bob\nall noop\n", testOptions{})
		l.runner.mute = map[string]bool{"bob": true}
		r, err := l.run(context.Background())
		if err != nil || r.OK() {
			t.Errorf("error %v, result %+v, want a failed run", err, r)
		}
		wantStatuses(t, l, r, "3 skip")
		wantOutput(t, l, "the suite was not done within 2s")
	})
}

func TestPeerDoesNotAttach(t *testing.T) {
	t.Parallel()
	var l *fakeLab
	synctest.Test(t, func(t *testing.T) {
		l = newLab(t, "peers alice bob\nall noop\nalice testfilter messagesView 1 x\n", testOptions{RunOptions: RunOptions{Options: crew.Options{StartTimeout: 4 * time.Second}}})
		l.runner.mute = map[string]bool{"bob": true}
		r, err := l.run(context.Background())
		wantStatuses(t, l, r, "2 skip", "3 skip")
		if err == nil || r.OK() || r.Duration < 4*time.Second {
			t.Errorf("error %v, result %+v, want a failed run", err, r)
		}
	})
	wantOutput(t, l, "FAIL timed out after 4s waiting for peers to attach: bob\n     | bob | bob says its last words", "event  alice messagesView 1 x  SKIPPED")
}
