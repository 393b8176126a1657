package interp

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"peerlab.example/peerlab/internal/lib/sleep"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/suite"
	"peerlab.example/peerlab/internal/testkit/need"
)

// shownAt returns the lines that a peer has shown in a view, in order.
func shownAt(l *fakeLab, name, view string) []string {
	var out []string
	for _, e := range l.c.opt.Book.Run().Events {
		if s := e.GetShown(); e.GetNode() == name && s.GetView() == view {
			out = append(out, s.GetText())
		}
	}
	return out
}

func TestRepeat(t *testing.T) {
	t.Parallel()
	l, r, err := runSuite(t, `peers alice bob
all init
repeat 2 as i
  alice msg round $i
  repeat 2
    bob noop
  end
end
expect bob event shown text~round x 2
`, testOptions{}, nil)
	if err != nil || !r.OK() || r.Passed != 8 {
		t.Fatalf("error %v, result %+v, want a passed run\n%s", err, r, l.out.String())
	}
	if d := cmp.Diff([]string{"<alice> round 1", "<alice> round 2"}, shownAt(l, "bob", "messages")); d != "" {
		t.Error(d)
	}
	wantOutput(t, l, "   3  repeat 2 as i\n", "   4    alice msg round $i  (i=1/2)\n", "   6      bob noop  (i=2/2 1/2)\n")
}

func TestRepeatStopsAtFailure(t *testing.T) {
	t.Parallel()
	const src = "peers alice\nrepeat 3\n  alice fail\n  alice noop\nend\nalice noop\n"
	l, r, _ := runSuite(t, src, testOptions{}, nil)
	wantStatuses(t, l, r, "3 FAIL", "4 skip", "6 skip")
	l, r, _ = runSuite(t, src, testOptions{RunOptions: RunOptions{KeepGoing: true}}, nil)
	wantStatuses(t, l, r, "3 FAIL", "4 ok", "3 FAIL", "4 ok", "3 FAIL", "4 ok", "6 ok")
}

// TestRunawayRepeat checks the limit of steps if the number of rounds comes from a variable. Lines
// without effect also count towards the limit.
func TestRunawayRepeat(t *testing.T) {
	t.Parallel()
	need.Slow(t)
	for _, lines := range []string{"m = 1\nsection x", "[sim] m = 1"} {
		src := "peers alice\nn = 20000\nrepeat $n\n  m = 1\nend\nn = 9000\nrepeat $n\n  repeat $n\n" + lines + "\n  end\nend\n"
		l, r, _ := runSuite(t, src, testOptions{RunOptions: RunOptions{KeepGoing: true}}, nil)
		if got := len(r.Steps) + len(r.Sections); r.OK() || got > suite.MaxRuns+10 {
			t.Errorf("the run passed or exceeded the limit: %d steps and sections", got)
		}
		wantOutput(t, l, "the repeat count must be between 1 and 10000", "step limit reached (100000)")
	}
}

func TestParallel(t *testing.T) {
	t.Parallel()
	l, r, err := runSuite(t, `peers alice bob carol
parallel
  alice sleep 2s
  branch
    bob sleep 1s
    bob sleep 1s
  end
  repeat 2
    carol sleep 1s
  end
end
alice noop
`, testOptions{}, nil)
	if err != nil || !r.OK() || r.Passed != 6 || r.Duration >= 3*time.Second {
		t.Errorf("error %v, result %+v, want a passed run\n%s", err, r, l.out.String())
	}
}

func TestParallelFails(t *testing.T) {
	t.Parallel()
	const src = `peers alice bob
parallel
  alice sleep 20s
  branch
    bob sleep 1s
    bob fail
    bob noop
  end
end
alice noop
`
	l, r, _ := runSuite(t, src, testOptions{}, nil)
	wantStatuses(t, l, r, "5 ok", "6 FAIL", "7 skip", "3 skip", "10 skip")
	wantOutput(t, l, "another step has failed")
	if r.Duration > 5*time.Second {
		t.Errorf("the run took %s, want at most 5s", r.Duration)
	}
	l, r, _ = runSuite(t, src, testOptions{RunOptions: RunOptions{KeepGoing: true}}, nil)
	wantStatuses(t, l, r, "5 ok", "6 FAIL", "7 ok", "3 ok", "10 ok")
}

func TestBarrier(t *testing.T) {
	t.Parallel()
	l, r, err := runSuite(t, `peers alice bob carol
parallel
  repeat 2
    alice sleep 1s
    barrier round
  end
  repeat 2
    bob noop
    barrier round
  end
  carol noop
end
`, testOptions{}, nil)
	if err != nil || !r.OK() || r.Duration < 2*time.Second || r.Duration > 3*time.Second {
		t.Errorf("error %v, result %+v, want a passed run\n%s", err, r, l.out.String())
	}
	var order []string
	for _, s := range r.Steps {
		if !strings.HasPrefix(s.Text, "barrier") {
			order = append(order, s.Text+s.Round)
		}
	}
	if len(order) != 5 || order[4] != "alice sleep 1s2/2" {
		t.Errorf("steps ended in the order %q, want the last round of alice at the end", order)
	}
}

func TestDifferentBarriers(t *testing.T) {
	t.Parallel()
	l, r, _ := runSuite(t, `peers alice bob
parallel
  branch
    barrier one
  end
  branch
    barrier two
  end
end
`, testOptions{}, nil)
	if r.OK() || r.Duration > time.Second {
		t.Errorf("result %+v, want a failure within 1s", r)
	}
	wantOutput(t, l, `branches wait at different barriers, so none can continue: "`)
}

func TestBackground(t *testing.T) {
	t.Parallel()
	l, r, err := runSuite(t, `peers alice bob
all init
expect bob never 3s event message text=late &
alice sleep 2s &
alice noop
wait
alice msg late
`, testOptions{}, nil)
	if err != nil || !r.OK() || r.Duration > 5*time.Second {
		t.Errorf("error %v, result %+v, want a passed run", err, r)
	}
	wantStatuses(t, l, r, "2 ok", "5 ok", "4 ok", "3 ok", "6 ok", "7 ok")
}

// TestBackgroundHasBegun checks that a peer has received a background command before the next step,
// which freezes the peer.
func TestBackgroundHasBegun(t *testing.T) {
	t.Parallel()
	l, r, err := runSuite(t, "peers alice bob\nbob sleep 3s &\nlab freeze bob\nlab sleep 1s\nlab thaw bob\nwait\n", testOptions{}, nil)
	if err != nil || !r.OK() {
		t.Errorf("error %v, want a passed run\n%s", err, l.out.String())
	}
}

func TestBackgroundFails(t *testing.T) {
	t.Parallel()
	l, r, _ := runSuite(t, "peers alice\nalice fail &\nalice fail &\nalice sleep 1s\nwait\nalice noop\n", testOptions{}, nil)
	if r.OK() || r.Failed != 2 || r.Passed != 1 || r.Skipped != 2 {
		t.Errorf("result %+v, want 2 failed steps, 1 passed and 2 skipped", r)
	}
	wantOutput(t, l, "2 steps in the background failed: line 2 and line 3")
	// The end of the run waits for steps in the background. After a failure it interrupts them.
	l, r, _ = runSuite(t, "peers alice\nalice sleep 2s &\nalice noop\n", testOptions{}, nil)
	wantStatuses(t, l, r, "3 ok", "2 ok")
	l, r, _ = runSuite(t, "peers alice\nalice sleep 20s &\nalice fail\n", testOptions{}, nil)
	wantStatuses(t, l, r, "3 FAIL", "2 skip")
	if r.Duration > 5*time.Second {
		t.Errorf("the run took %s, want at most 5s", r.Duration)
	}
	l, r, _ = runSuite(t, "peers alice\nalice sleep 1s &\nalice fail &\nalice noop\n", testOptions{}, nil)
	if r.OK() {
		t.Error("the run passed, want a failed run\n", l.out.String())
	}
}

func TestCleanup(t *testing.T) {
	t.Parallel()
	const src = `peers alice bob
timeout 5s
who = alice
cleanup
  $who noop
  alice fail
  alice noop
end
cleanup within 3s
  bob sleep 1m
  bob noop
end
bob sleep %s
`
	at := func(d string) string { return strings.Replace(src, "%s", d, 1) }
	want := []string{"5 ok", "6 FAIL", "7 ok", "10 FAIL", "11 skip"}
	l, r, _ := runSuite(t, at("1s"), testOptions{}, nil)
	wantStatuses(t, l, r, append([]string{"3 ok", "13 ok"}, want...)...)
	wantOutput(t, l, "the cleanup timed out after 3s")
	l, r, _ = runSuite(t, at("1m"), testOptions{}, nil) // the timeout of the suite is over
	wantStatuses(t, l, r, append([]string{"3 ok", "13 FAIL"}, want...)...)
	l, r, err := runSuite(t, at("3s"), testOptions{}, func(_ *fakeLab, cancel context.CancelFunc) {
		time.Sleep(time.Second)
		cancel()
	})
	wantStatuses(t, l, r, append([]string{"3 ok", "13 FAIL"}, want...)...)
	if err == nil || !r.Interrupted {
		t.Error("not interrupted")
	}
}

// TestCleanupTriesAll checks that a failed line of a cleanup interrupts nothing, and that a cleanup
// runs even if the suite has reached the maximum number of steps.
func TestCleanupTriesAll(t *testing.T) {
	t.Parallel()
	l, r, _ := runSuite(t, "peers alice\ncleanup\n  alice sleep 1s &\n  alice fail\nend\n", testOptions{}, nil)
	wantStatuses(t, l, r, "4 FAIL", "3 ok")
	l, r, _ = runSuite(t, "peers alice\nlab sleep 1s\nalice noop\ncleanup\n  alice noop\nend\n", testOptions{}, func(l *fakeLab, _ context.CancelFunc) {
		time.Sleep(500 * time.Millisecond)
		l.c.stepsRun.Store(suite.MaxRuns)
	})
	wantStatuses(t, l, r, "2 ok", "3 FAIL", "5 ok")
}

// TestPausesInCleanup checks that a person can pause in a cleanup for longer than its timeout,
// and that an interruption ends the pause, but not the cleanup.
func TestPausesInCleanup(t *testing.T) {
	t.Parallel()
	pauses := 0
	pause := func(ctx context.Context, _ record.Step) error {
		pauses++
		return sleep.For(ctx, time.Minute)
	}
	const src = "peers alice\ncleanup\n  alice noop\n  alice noop\nend\n"
	l, r, _ := runSuite(t, src, testOptions{RunOptions: RunOptions{Before: pause}}, nil)
	wantStatuses(t, l, r, "3 ok", "4 ok")
	l, r, _ = runSuite(t, src, testOptions{RunOptions: RunOptions{Before: pause}}, func(_ *fakeLab, cancel context.CancelFunc) {
		time.Sleep(time.Second)
		cancel()
	})
	wantStatuses(t, l, r, "3 ok", "4 ok")
	if pauses != 3 || r.Duration > 5*time.Second {
		t.Errorf("got %d pauses, and the interrupted run took %s", pauses, r.Duration)
	}
}

func TestConditions(t *testing.T) {
	t.Parallel()
	l, r, err := runSuite(t, `peers alice bob
[sim] alice fail
[!sim] alice noop
[process] [linux] alice noop
[process] [!linux] alice fail
[sim] repeat 2
  alice fail
end
[process] repeat 1
  alice noop
end
`, testOptions{RunOptions: RunOptions{Facts: []string{"linux"}}}, nil)
	if err != nil || !r.OK() {
		t.Errorf("error %v, result %+v, want a passed run", err, r)
	}
	wantStatuses(t, l, r, "2 skip", "3 ok", "4 ok", "5 skip", "7 skip", "10 ok")
	wantOutput(t, l, "skip", "not [sim] here", "not [!linux] here")
}

// TestBarrierAfterATimeout checks that two branches still wait for each other at a barrier after a
// third branch has timed out there.
func TestBarrierAfterATimeout(t *testing.T) {
	t.Parallel()
	l, r, err := runSuite(t, `peers alice
parallel
  branch
    barrier x
  end
  branch
    lab sleep 6m
    barrier x
  end
  branch
    lab sleep 8m
    barrier x
  end
end
`, testOptions{RunOptions: RunOptions{KeepGoing: true}}, nil)
	if i := slices.IndexFunc(r.Steps, func(s record.Step) bool { return s.Line == 8 }); err != nil || r.Failed != 1 || r.Steps[i].Duration != 2*time.Minute {
		t.Errorf("error %v, result %+v, want 1 failed step, and a wait of 2m in line 8", err, r)
	}
	wantOutput(t, l, "not all branches reached the barrier within 5m0s; missing: line 6, line 10")
}
