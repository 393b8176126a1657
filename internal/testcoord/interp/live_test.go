package interp

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"peerlab.example/peerlab/internal/record"
)

// TestLive checks the lines that people type while a suite runs.
func TestLive(t *testing.T) {
	t.Parallel()
	var steps []string
	l, r, _ := runSuite(t, "peers alice bob\nn = 5\nlab sleep 10s\n", testOptions{}, func(l *fakeLab, _ context.CancelFunc) {
		time.Sleep(time.Second)
		live := l.c.Live(func(c record.Change) {
			if c.Step != nil && c.Step.Status != record.Running {
				steps = append(steps, fmt.Sprint(c.Step.Text, ": ", c.Step.Status))
			}
		})
		for _, tt := range []struct {
			text   string
			passed bool
			err    string
		}{
			{"alice echo $n", true, ""},
			{"alice fail", false, ""},
			{"m = 2", true, ""},
			{"repeat $m\n  bob echo $m\nend", true, ""},
			{"nobody noop", false, `unknown peer "nobody"`},
			{"seed 5", false, `"seed" must come before the first step`},
			{"param k = 3", false, `"param" must come before the first step`},
			{"alice echo $k", false, "unknown variable $k"},
			{"group g = alice carol", false, `unknown peer "carol"`},
			{"group g = alice bob", true, ""},
			{"repeat 2", false, `this repeat block has no "end"`},
			{"end", false, `unexpected "end": no block is open`},
			{"alice sleep 1s &", true, ""},
		} {
			ctx, cancel := context.WithCancel(context.WithoutCancel(t.Context()))
			passed, err := live.Run(ctx, tt.text)
			cancel() // the step in the background continues
			if passed != tt.passed || (err == nil) != (tt.err == "") || err != nil && !strings.Contains(err.Error(), tt.err) {
				t.Errorf("%q: passed %t, error %v, want %t, %q", tt.text, passed, err, tt.passed, tt.err)
			}
		}
		if !live.Close(false) {
			t.Error("the step in the background did not pass")
		}
		if _, err := live.Run(context.WithoutCancel(t.Context()), "bob sleep 1h &"); err != nil || live.Close(true) {
			t.Errorf("error %v, or the step in the background was not interrupted", err)
		}
	})
	wantStatuses(t, l, r, "2 ok", "3 ok")
	want := "alice echo $n: passed, alice fail: failed, m = 2: passed, bob echo $m: passed, bob echo $m: passed, alice sleep 1s &: passed, bob sleep 1h &: skipped"
	if got := strings.Join(steps, ", "); got != want {
		t.Errorf("got steps\n%s, want\n%s", got, want)
	}
}

// typing runs a suite, and then lines as the prompt of a lab does.
func typing(t *testing.T, src string, opt testOptions, lines func(live Live, run func(text string) error)) (*fakeLab, *result) {
	t.Helper()
	var l *fakeLab
	var r *result
	synctest.Test(t, func(t *testing.T) {
		opt.Keep = func(context.Context) bool {
			live := l.c.Live(func(record.Change) {})
			lines(live, func(text string) error {
				ctx, cancel := context.WithCancel(t.Context())
				defer cancel()
				passed, err := live.Run(ctx, text)
				if err == nil && !passed {
					err = errors.New("it failed")
				}
				return err
			})
			return true
		}
		l = newLab(t, src, opt)
		r, _ = l.run(t.Context())
	})
	return l, r
}

func TestTypedLinesAreCheckedAtTheEnd(t *testing.T) {
	t.Parallel()
	l, r := typing(t, "peers alice bob\n", testOptions{}, func(_ Live, run func(string) error) {
		for _, text := range []string{
			"invariant at most 1 of all members alive = 2", "invariant at most 2 of all event joined",
			"invariant no-false-death", "cleanup\n  alice fail\nend",
			"all init", "lab sleep 5s", "lab stop bob", "lab sleep 1s", // at the end, the first rule holds again
		} {
			if err := run(text); err != nil {
				t.Errorf("%s: %v", text, err)
			}
		}
	})
	wantStatuses(t, l, r, "2 FAIL", "1 ok", "1 FAIL", "1 ok")
}

func TestVisitorsCannotWaitForTheEnd(t *testing.T) {
	t.Parallel()
	typing(t, "peers alice bob\n", testOptions{}, func(live Live, _ func(string) error) {
		live.Visiting = true
		if _, err := live.Run(context.Background(), "invariant no-false-death"); !strings.Contains(fmt.Sprint(err), "evaluated at the end of a run") {
			t.Errorf("got %v, want a refusal", err)
		}
	})
}
