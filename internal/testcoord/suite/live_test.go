package suite

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/testcoord/record"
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
			{"nobody noop", false, `there is no peer "nobody"`},
			{"seed 5", false, `"seed" belongs before the first step`},
			{"param k = 3", false, `"param" belongs before the first step`},
			{"alice echo $k", false, "unknown variable $k"},
			{"group g = alice carol", false, `there is no peer "carol"`},
			{"group g = alice bob", true, ""},
			{"repeat 2", false, "this repeat has no end"},
			{"end", false, "no block is open here"},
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

// TestLiveInvariants checks that people learn that nothing watches the invariants which they type.
func TestLiveInvariants(t *testing.T) {
	t.Parallel()
	notes := 0
	_, _, _ = runSuite(t, "peers alice bob\nlab sleep 10s\n", testOptions{}, func(l *fakeLab, _ context.CancelFunc) {
		time.Sleep(time.Second)
		live := l.c.Live(func(c record.Change) { notes += strings.Count(c.Note, `only "save" judges it`) })
		for _, line := range []string{"invariant at most 1 of all event joined", "alice echo hi", "invariant no-false-death"} {
			if _, err := live.Run(context.WithoutCancel(t.Context()), line); err != nil {
				t.Error(err)
			}
		}
	})
	if notes != 2 {
		t.Errorf("got %d notes, want one for each invariant", notes)
	}
}

func TestUnfinished(t *testing.T) {
	t.Parallel()
	s, err := parse("a.lab", "peers alice\n")
	if err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]bool{
		"alice init": false, "repeat 2": true, "[linux] repeat 2\n  alice init": true, "repeat 2\nparallel\nend": true, "repeat 2\nalice init\nend": false, "end": false,
	} {
		if s.Unfinished(text) != want {
			t.Errorf("%q: got %t", text, !want)
		}
	}
}
