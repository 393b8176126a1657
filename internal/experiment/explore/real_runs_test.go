package explore

import (
	"bytes"
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/sim"
)

// TestReal lets the fault that matters fail only in every third run.
func TestReal(t *testing.T) {
	t.Parallel()
	var chances, running, most atomic.Int32
	cfg := chaotic(t, func(src []byte) bool { return bytes.Contains(src, []byte("kill bob")) && chances.Add(1)%3 == 0 })
	run := cfg.Run
	cfg.Real, cfg.Jobs = true, 2
	cfg.Run = func(ctx context.Context, spec *sim.Spec) (*record.Run, error) {
		for n := running.Add(1); most.Load() < n; {
			most.Store(n)
		}
		defer running.Add(-1)
		<-time.After(time.Second)
		return run(ctx, spec)
	}
	synctest.Test(t, func(t *testing.T) {
		s := onlyGroup(t, cfg).Shrunk
		if len(s.Faults) != 1 || s.Faults[0].What != "kill bob" || s.Faults[0].For != 40*time.Millisecond {
			t.Errorf("got %v, want the kill of bob, with its whole length", s.Faults)
		}
		if s.Tried != 5 || s.Confirmed < 1 || s.Confirmed > 2 || most.Load() != 2 {
			t.Errorf("%d of %d runs failed, %d at a time; want 1 or 2 of 5, 2 at a time", s.Confirmed, s.Tried, most.Load())
		}
	})
}

// TestRealUnstarted checks that candidates that could not start do not count as tried.
func TestRealUnstarted(t *testing.T) {
	t.Parallel()
	cfg := chaotic(t, func([]byte) bool { return true })
	run := cfg.Run
	cfg.Real = true
	cfg.Run = func(ctx context.Context, spec *sim.Spec) (*record.Run, error) {
		if !bytes.Contains(spec.Sources[0], []byte("lab chaos")) {
			return nil, errors.New("cannot reach the cluster")
		}
		return run(ctx, spec)
	}
	if s := onlyGroup(t, cfg).Shrunk; !s.Unfinished || s.Repeats {
		t.Errorf("got Unfinished %t and Repeats %t, want true and false", s.Unfinished, s.Repeats)
	}
}

// TestRealStaysReliable lets a failure be sure with some kills. With fewer, only every third run fails.
func TestRealStaysReliable(t *testing.T) {
	t.Parallel()
	for _, needed := range []int{1, 2, 3} {
		var chances atomic.Int32
		cfg := chaotic(t, func(src []byte) bool {
			kills := bytes.Count(src, []byte("kill"))
			return kills >= needed || kills > 0 && chances.Add(1)%3 == 0
		})
		run := cfg.Run
		cfg.Real, cfg.Run = true, func(ctx context.Context, spec *sim.Spec) (*record.Run, error) {
			r, err := run(ctx, spec)
			r.TimedFaults = append(r.TimedFaults, record.TimedFault{Line: 4, What: "kill alice", At: 3200 * time.Millisecond, For: time.Millisecond})
			return r, err
		}
		s := onlyGroup(t, cfg).Shrunk
		want := map[int]int{1: 1, 2: 2, 3: 4}[needed] // shrinking halves the four kills twice
		if len(s.Faults) != want || bytes.Count(s.File, []byte("kill")) != want || s.Confirmed != 5 || s.Tried != 5 {
			t.Errorf("%d of %d runs fail with %v, want 5 of 5 with %d kills; the suite:\n%s", s.Confirmed, s.Tried, s.Faults, want, s.File)
		}
	}
}
