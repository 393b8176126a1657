package interp

import (
	"context"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/record"
)

// TestNothingHangs runs suites whose parts wait for each other. A failure, a timeout or Ctrl-C
// interrupts most of them. Each run must end soon, and run its cleanup.
func TestNothingHangs(t *testing.T) {
	t.Parallel()
	const barrier = "parallel\n  branch\n    alice fail\n    barrier here\n    alice noop\n  end\n  branch\n    barrier here\n    bob noop\n  end\n  branch\n    carol noop\n    barrier here\n  end\nend\nalice noop\n"
	const rounds = "parallel\n  repeat 3\n    alice noop\n    barrier here\n  end\n  repeat 2\n    bob noop\n    barrier here\n  end\nend\n"
	const asleep = "parallel\n  branch\n    alice sleep 1m\n    barrier here\n  end\n  branch\n    bob noop &\n    barrier here\n  end\n  carol sleep 1m\nend\n"
	const behind = "alice sleep 1m &\nexpect bob within 1m members alive = 9 &\nbob fail &\nwait\ncarol noop\n"
	const nested = "parallel\n  parallel\n    branch\n      alice fail\n      barrier x\n    end\n    branch\n      barrier x\n    end\n  end\n  branch\n    bob sleep 1m\n  end\nend\n"
	for _, tt := range []struct {
		name, src string
		opt       testOptions
		interrupt bool
		ok        bool
		says      string
	}{
		{name: "a branch fails before the barrier", src: barrier},
		{name: "a branch fails, with KeepGoing", src: barrier, opt: testOptions{RunOptions: RunOptions{KeepGoing: true}}},
		{name: "one branch has fewer rounds", src: rounds, ok: true},
		{name: "the time limit is reached", src: "timeout 1s\n" + asleep},
		{name: "the time limit is reached, with KeepGoing", src: "timeout 1s\n" + asleep, opt: testOptions{RunOptions: RunOptions{KeepGoing: true}}, says: "the suite was not done within 1s"},
		{name: "an interrupt", src: asleep, interrupt: true},
		{name: "a background step fails", src: "timeout 2s\n" + behind},
		{name: "an interrupt during background steps", src: behind, interrupt: true},
		{name: "a failure in nested parallel blocks", src: nested},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			src := "peers alice bob carol\n" + tt.src + "cleanup\n  carol noop\n  expect carol output = \"\"\nend\n"
			l, r, _ := runSuite(t, src, tt.opt, func(_ *fakeLab, cancel context.CancelFunc) {
				if tt.interrupt {
					time.Sleep(time.Second)
					cancel()
				}
			})
			if r.OK() != tt.ok || r.Duration > 20*time.Second {
				t.Errorf("passed %v, took %s; want passed %v, in at most 20s:\n%s", r.OK(), r.Duration, tt.ok, l.out.String())
			}
			last := r.Steps[len(r.Steps)-2:]
			if last[0].Status != record.Passed || last[1].Status != record.Passed {
				t.Errorf("the cleanup did not pass:\n%s", l.out.String())
			}
			wantOutput(t, l, tt.says)
		})
	}
}

// TestBarrierNamesMissingBranches checks the error after a branch has waited too long at a barrier.
func TestBarrierNamesMissingBranches(t *testing.T) {
	t.Parallel()
	l, r, _ := runSuite(t, "peers alice bob\nparallel\n  branch\n    expect alice within 10m members alive = 9\n    barrier here\n  end\n  branch\n    barrier here\n  end\nend\n", testOptions{}, nil)
	if r.OK() {
		t.Error("the run passed, want a failed run")
	}
	wantOutput(t, l, "not all branches reached the barrier within 5m0s; missing: line 3")
}
