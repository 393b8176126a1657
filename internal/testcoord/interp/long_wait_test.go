package interp

import (
	"strings"
	"testing"
	"time"
)

// longWaits wait for five minutes until alice and bob lead.
var longWaits = []string{
	"expect all within 5m answer agree = leader",
	"expect 2 of all within 5m answer role = leader",
	"expect all within 5m satisfy all-lead",
	"retry all within 5m agree until output = leader",
}

// runWait runs some lines at alice and bob, in which WAIT stands for a wait. It returns the number of questions
// to alice.
func runWait(t *testing.T, lines, wait string) (r *result, asked int) {
	t.Helper()
	const header = "peers alice bob\nrule all-lead = agree jq 'all(. == \"leader\")'\n"
	l, r, err := runSuite(t, header+strings.Replace(lines, "WAIT", wait, 1)+"\n", testOptions{}, nil)
	if err != nil {
		t.Fatal(err)
	}
	state := &l.runner.get("alice").state
	state.mu.Lock()
	defer state.mu.Unlock()
	return r, state.asked
}

func paced(wait string) string { return strings.Replace(wait, "5m", "5m every 5s", 1) }

func TestPaceOfWaits(t *testing.T) {
	t.Parallel()
	for _, wait := range longWaits {
		if r, _ := runWait(t, "all become leader 121s\nall become x 121.25s\nWAIT", wait); !r.OK() {
			t.Errorf("%s has missed a brief state", wait)
		}
		// These are 50 questions in the first 5 s, 50 in the next four minutes, and about 50 near the end.
		if r, asked := runWait(t, "WAIT", paced(wait)); r.OK() || asked < 130 || asked > 180 {
			t.Errorf("%s: passed %t after %d questions, want a failure after about 150", wait, r.OK(), asked)
		}
	}
	for _, watch := range []string{"expect all never 1m answer agree = leader", "expect 0 of all always 1m answer agree = leader"} {
		if r, asked := runWait(t, "WAIT", watch); !r.OK() || asked < 600 {
			t.Errorf("%s: passed %t after %d questions, want a pass after 600", watch, r.OK(), asked)
		}
	}
}

func TestWhatLongWaitsSee(t *testing.T) {
	t.Parallel()
	const briefly = "all become leader 201s\nall become x 201.25s\n"
	for name, lines := range map[string]string{
		"a state at the very end":      "all become leader 299.85s\nWAIT",
		"a brief state after a change": "all become y 196.2s\n" + briefly + "WAIT",
		"one slow client":              "alice become leader\nalice dawdle 3s\nbob become leader 299.5s\nWAIT",
		"a slow client":                "all dawdle 1s\nall become leader 297.5s\nWAIT",
	} {
		for _, wait := range longWaits {
			if r, _ := runWait(t, lines, paced(wait)); !r.OK() {
				t.Errorf("%s fails with %s", wait, name)
			}
		}
	}
	for _, wait := range longWaits[:3] {
		if r, _ := runWait(t, briefly+"WAIT &\nlab sleep 200.9s\nwait", paced(wait)); !r.OK() {
			t.Errorf("%s has missed a brief state after a step", wait)
		}
		const handover = "alice dawdle 300ms\nalice become leader\nalice become x 200s\nbob become leader 200.6s\nWAIT"
		if r, _ := runWait(t, handover, paced(wait)); r.OK() {
			t.Errorf("%s has passed with an old answer of alice", wait)
		}
	}
}

func TestLongWaitsAreLateByOnePause(t *testing.T) {
	t.Parallel()
	for _, wait := range longWaits {
		r, _ := runWait(t, "all become leader 200s\nWAIT", paced(wait))
		if took := r.Steps[1].Duration; !r.OK() || took > 205*time.Second+100*time.Millisecond {
			t.Errorf("%s: passed %t after %s, want a pass within 205.1s", wait, r.OK(), took)
		}
	}
}
