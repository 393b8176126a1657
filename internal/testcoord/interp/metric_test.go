package interp

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"
)

func TestMetrics(t *testing.T) {
	t.Parallel()
	l, r, err := runSuite(t, `peers alice bob carol
alice,bob init
expect all metric members{state=alive} = 2
expect all metric members{state!=alive} = 0
expect all metric members > 1.5
expect all metric members{state~^al} <= 2e0
expect alice metric heard_total = 0                  # nobody was heard yet
expect alice metric heard_total{from=bob} >= 3 &
expect all never 1s metric members > 2 &
expect all always 1s metric members{state="alive"} = 2 &
expect alice,bob metric heard_total{from=$SELF} = 0
bob msg one
bob msg two
bob msg three
wait
all echo hello
expect alice metric heard_total{from=bob} = 3        # this query does not change the output
expect alice output = hello
expect all metric age_seconds <= 1500ms
expect all metric age_seconds > 1.4
`, testOptions{}, nil)
	if err != nil || !r.OK() {
		t.Errorf("error %v, result %+v, want a passed run\n%s", err, r, l.out.String())
	}
}

// TestWaitForMetric checks that an expectation waits for a metric, and notices its change
// quickly.
func TestWaitForMetric(t *testing.T) {
	t.Parallel()
	l, r, err := runSuite(t, `peers alice bob
all init
parallel
  branch
    lab sleep 1s
    bob msg one
    lab sleep 1s
    bob msg two
  end
  expect alice within 5s metric heard_total{from=bob} = 2
end
`, testOptions{}, nil)
	if err != nil || !r.OK() {
		t.Errorf("error %v, result %+v, want a passed run\n%s", err, r, l.out.String())
	}
	for _, s := range r.Steps {
		if strings.HasPrefix(s.Text, "expect") && (s.Duration < 2*time.Second || s.Duration > 2*time.Second+100*time.Millisecond) {
			t.Errorf("the expectation took %s, want 2s", s.Duration)
		}
	}
}

func TestMetricsFail(t *testing.T) {
	t.Parallel()
	for src, want := range map[string][]string{
		"expect all within 1s metric members{state=alive} = 3":                    {"timed out after 1s", "wanted  within 1s  metric members{state=alive} = 3", "seen    alice  members is 2, of {state=alive} 2  {state=lost} 0"},
		"expect all within 1s metric members{state=suspect} != 3":                 {"timed out after 1s", "seen    alice  there is no such members, of {state=alive} 2"},
		"bob msg x\nexpect alice metric heard_total = 0":                          {"metric heard_total = 0 can no longer become true on alice", "seen    alice  heard_total is 1"},
		"expect alice within 1s metric temperature < 100":                         {"timed out after 1s", "there is no temperature"},
		"expect alice metric broken = 1":                                          {"metric broken = 1 can no longer become true on alice", "this command always fails"},
		"expect all never 5s metric members = 2":                                  {"metric members = 2 became true at "},
		"expect all always 5s metric members = 3":                                 {"metric members = 3 is false at "},
		"expect alice always 5s metric members = 2 &\nlab sleep 1s\nlab kill bob": {"metric members = 2 became false at alice"},
		"expect all always 5s metric members = 2 &\nlab sleep 1s\nlab kill bob":   {"wanted  always for 5s"},
	} {
		if strings.Contains(src, "&") {
			src += "\nwait"
		}
		l, r, err := runSuite(t, "peers alice bob\nall init\n"+src+"\n", testOptions{}, nil)
		if err != nil || r.OK() {
			t.Errorf("%q: passed %v, error %v, want a failed run", src, r.OK(), err)
		}
		wantOutput(t, l, want...)
	}
}

// TestMetricsOfSilentPeers checks expectations about a metric if one of the peers does not answer.
func TestMetricsOfSilentPeers(t *testing.T) {
	t.Parallel()
	for _, how := range []string{"within", "never", "always"} {
		l, r, err := runSuite(t, "peers alice bob\nall init\nlab freeze alice\nexpect all "+how+" 2s metric members{state=alive} >= 0\n", testOptions{}, nil)
		if err != nil || r.OK() {
			t.Errorf("%s: passed %v, error %v, want a failed run", how, r.OK(), err)
		}
		if how == "never" {
			wantOutput(t, l, "became true at bob")
			continue
		}
		wantOutput(t, l, "alice has not answered", "seen    alice  no response yet")
	}
}

func TestMetricsEndWithTheRun(t *testing.T) {
	t.Parallel()
	l, r, err := runSuite(t, "peers alice bob\nall init\nexpect all within 1h metric members{state=alive} = 3\n", testOptions{}, func(_ *fakeLab, cancel context.CancelFunc) {
		<-time.After(time.Minute)
		cancel()
	})
	if !errors.Is(err, context.Canceled) || !r.Interrupted || r.Duration > 2*time.Minute {
		t.Errorf("error %v, result %+v, want an interrupted run\n%s", err, r, l.out.String())
	}
}
