package interp

import (
	"slices"
	"testing"
)

func TestRetry(t *testing.T) {
	t.Parallel()
	l, r, err := runSuite(t, `peers alice bob carol
retry alice,bob within 5s member info carol &
lab sleep 250ms
carol init
wait
retry all within 1050ms fail
`, testOptions{}, nil)
	if err != nil {
		t.Error(err)
	}
	wantStatuses(t, l, r, "3 ok", "4 ok", "2 ok", "5 ok", "6 FAIL")
	if got := r.Steps[2].Details; !slices.Equal(got, []string{"alice passed after 4 attempts", "bob passed after 4 attempts"}) {
		t.Errorf("got %q, want 4 attempts each at alice and bob", got)
	}
	if got := r.Steps[4].Err; got != "alice: timed out after 1.05s in 11 attempts: this command always fails" {
		t.Error("unexpected error text:", got)
	}
}

// TestRetryInBackground checks that the next step sees the first attempt.
func TestRetryInBackground(t *testing.T) {
	t.Parallel()
	l, r, err := runSuite(t, "peers alice\nrepeat 200 as i\n  retry alice echo $i &\n  expect alice output = $i\n  wait\nend\n", testOptions{}, nil)
	if err != nil || !r.OK() {
		t.Errorf("error %v, want a passed run\n%s", err, l.out.String()[max(0, l.out.Len()-500):])
	}
}

// TestRetryWithAWrongLine checks a command that is invalid only at the second peer.
func TestRetryWithAWrongLine(t *testing.T) {
	t.Parallel()
	l, r, err := runSuite(t, "peers s x\nretry all sleep 1$SELF\nlab sleep 1s\nexpect s output = \"\"\n", testOptions{RunOptions: RunOptions{KeepGoing: true}}, nil)
	if err != nil {
		t.Error(err)
	}
	wantStatuses(t, l, r, "2 FAIL", "3 ok", "4 FAIL")
	wantOutput(t, l, "no command was run")
}

// TestRetryUntil checks that a command is repeated until its answer is right.
func TestRetryUntil(t *testing.T) {
	t.Parallel()
	l, r, err := runSuite(t, `peers alice bob carol
all init
retry alice,bob within 10s metrics members until json [0].value = 2 &
lab sleep 250ms
carol member leave
lab kill carol
wait
retry alice echo we wait until noon
retry alice echo until members arrive
retry all within 5s echo $SELF until output = $SELF
retry alice member count until json . >= 3
retry alice echo done within seconds until output = done within seconds
`, testOptions{}, nil)
	if err != nil || !r.OK() {
		t.Errorf("error %v, want a passed run\n%s", err, l.out.String())
	}
	if got := r.Steps[4].Details; !slices.Equal(got, []string{"alice passed after 4 attempts", "bob passed after 4 attempts"}) {
		t.Errorf("got %q, want 4 attempts each at alice and bob", got)
	}
}

func TestRetryUntilFails(t *testing.T) {
	t.Parallel()
	for src, want := range map[string][]string{
		"retry alice,bob within 1050ms echo $SELF until output = alice": {
			`bob: timed out after 1.05s in 11 attempts: output "bob"`, "wanted  within 1.05s  output = alice", `seen    bob    output "bob"`, "fault   ",
		},
		"retry alice within 1s fail until output ~ hard":      {"alice: timed out after 1s in 11 attempts: this command always fails"},
		"retry alice within 1s sleep 1m until output = x":     {"alice: timed out after 1s in 1 attempt: the first attempt did not finish"},
		"retry alice within 1s member list until json . = []": {`. is [{"name":"alice"`},
	} {
		l, r, err := runSuite(t, "peers alice bob carol\nlab freeze carol\n"+src+"\n", testOptions{}, nil)
		if err != nil || r.OK() {
			t.Errorf("%q: passed %v, error %v, want a failed run", src, r.OK(), err)
		}
		wantOutput(t, l, want...)
	}
}

// TestErrorsAreShownAsErrors checks that a failed command does not look like one with an empty answer.
func TestErrorsAreShownAsErrors(t *testing.T) {
	t.Parallel()
	for src, want := range map[string]string{
		"retry all within 1s fail until output = x":               "seen    bob    error: this command always fails",
		"lab kill bob\nretry bob within 1s noop until output = x": "bob was killed",
		"? bob fail\nexpect bob output = x":                       "seen    bob  error: this command always fails",
		"expect bob within 1s answer fail = x":                    "seen    bob  error: this command always fails",
		"expect 1 of all within 1s answer fail = x":               "seen    bob    error: this command always fails",
		"? bob fail\nbob echo y\nexpect bob output = x":           `seen    bob  output "y"`,
	} {
		l, _, _ := runSuite(t, "peers alice bob\n"+src+"\n", testOptions{}, nil)
		wantOutput(t, l, want)
	}
}
