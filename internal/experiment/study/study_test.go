package study

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"go.uber.org/goleak"

	"peerlab.example/peerlab/internal/measure"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/report"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/sim/fast"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// TestMain runs the tests, or a guest in a process that a test has started.
func TestMain(m *testing.M) {
	if slices.Contains(os.Args, guestMode) {
		fast.Work(os.Stdin, os.Stdout, apps())
		return
	}
	goleak.VerifyTestMain(m)
}

// measured returns a run of n peers. News reaches peer i after i × seed seconds, and each peer
// sends n packets per second.
func measured(n int, seed uint64) *record.Run {
	var news, packets []record.Sample
	for i := range n {
		news = append(news, record.Lasting("", time.Second, time.Second*time.Duration(1+int(seed)*i)))
		packets = append(packets, record.Sample{Value: record.Number(n)})
	}
	return &record.Run{
		Measures: []record.Measure{measure.New("nothing", record.Nanoseconds, nil), measure.New("message", record.Nanoseconds, news), measure.New("packets", record.PerSecond, packets)},
		Steps: []record.Step{
			{Text: "all init", Kind: record.CommandStep, Status: record.Passed, Duration: time.Second},
			{Text: "expect all members alive = $n", Kind: record.ExpectStep, Status: record.Passed, Duration: time.Duration(n) * time.Second},
			{Text: "expect at once", Kind: record.ExpectStep, Status: record.Passed},
		},
	}
}

func config(run func(n int, seed uint64) (*record.Run, error)) Config {
	return Config{
		Suite: &suite.Suite{Name: "scale", File: "scale.lab"}, Param: "n", Values: []int{3, 5}, Seed: 1, Runs: 2, Jobs: 2,
		Specs: map[int]*sim.Spec{3: {Params: map[string]string{"n": "3"}}, 5: {Params: map[string]string{"n": "5"}}},
		Run: func(_ context.Context, spec *sim.Spec) (*record.Run, error) {
			var n int
			_, _ = fmt.Sscan(spec.Params["n"], &n)
			return run(n, spec.Seed)
		},
	}
}

func TestStudy(t *testing.T) {
	t.Parallel()
	cfg := config(func(n int, seed uint64) (*record.Run, error) { return measured(n, seed), nil })
	var told []string
	cfg.Progress = func(d Done) { told = append(told, fmt.Sprintf("%d of %d", d.Runs, d.All)) }
	s, err := Run(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	flat := func(n float64) report.Spread { return report.Spread{Mean: n, Low: n, High: n} }
	want := []report.Series{
		{Name: "message", Points: []report.Point{
			{Value: 3, Runs: 2, Samples: 6, Median: report.Spread{Mean: 1.5, Low: 1, High: 2}, Most: report.Spread{Mean: 3, Low: 2, High: 4}},
			{Value: 5, Runs: 2, Samples: 10, Median: report.Spread{Mean: 3, Low: 2, High: 4}, Most: report.Spread{Mean: 6, Low: 4, High: 8}},
		}},
		{Name: "packets", Rate: true, Points: []report.Point{
			{Value: 3, Runs: 2, Samples: 6, Least: flat(3), Median: flat(3), Most: flat(3)},
			{Value: 5, Runs: 2, Samples: 10, Least: flat(5), Median: flat(5), Most: flat(5)},
		}},
		{Name: "expect all members alive = $n", Points: []report.Point{
			{Value: 3, Runs: 2, Samples: 2, Least: flat(3), Median: flat(3), Most: flat(3)},
			{Value: 5, Runs: 2, Samples: 2, Least: flat(5), Median: flat(5), Most: flat(5)},
		}},
	}
	if d := cmp.Diff(want, s.Series); d != "" {
		t.Error(d)
	}
	if d := cmp.Diff([]string{"1 of 4", "2 of 4", "3 of 4", "4 of 4"}, told); d != "" {
		t.Error(d)
	}
}

// Failed runs are listed, and their measures are left out.
func TestFailedRuns(t *testing.T) {
	t.Parallel()
	s, err := Run(t.Context(), config(func(n int, seed uint64) (*record.Run, error) {
		o := measured(n, seed)
		if n == 5 && seed == 2 {
			o.Steps[1].Status, o.Steps[1].Err = record.Failed, "not within 5s"
		}
		return o, nil
	}))
	if err != nil {
		t.Fatal(err)
	}
	if got := s.Series[0].Points[1]; got.Runs != 1 || got.Samples != 5 {
		t.Errorf("got %+v, want 1 run with 5 samples", got)
	}
	if d := cmp.Diff([]string{"n = 5, seed 2: expect all members alive = $n: not within 5s"}, s.Failures); d != "" {
		t.Error(d)
	}
}

// A simulation that panics counts as a failed run. The other runs continue.
func TestBrokenSimulation(t *testing.T) {
	t.Parallel()
	cfg := config(func(n int, seed uint64) (*record.Run, error) {
		if n == 5 && seed == 1 {
			return nil, fmt.Errorf("run: %w", &sim.BrokenError{Seed: seed, Why: "panic: no", Stacks: "goroutine 1"})
		}
		return measured(n, seed), nil
	})
	var told []Done
	cfg.Jobs, cfg.Progress = 1, func(d Done) { told = append(told, d) }
	s, err := Run(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	if d := cmp.Diff([]string{"n = 5, seed 1: the simulation broke: panic: no"}, s.Failures); d != "" {
		t.Error(d)
	}
	if want := (Done{Value: 5, Seed: 1, Why: "the simulation broke: panic: no", Runs: 3, All: 4}); len(told) != 4 || told[2] != want {
		t.Errorf("got progress %+v, want 4 runs, the third of them %+v", told, want)
	}
	if got := s.Series[0].Points; len(got) != 2 || got[0].Runs != 2 || got[1].Runs != 1 {
		t.Errorf("got points %+v, want 2 runs with 3 peers and 1 run with 5 peers", got)
	}
}

// The study ends if a run cannot start, and the error names the run.
func TestBrokenRun(t *testing.T) {
	t.Parallel()
	var mu sync.Mutex
	runs := 0
	cfg := config(func(int, uint64) (*record.Run, error) {
		mu.Lock()
		defer mu.Unlock()
		runs++
		return nil, errors.New("no room")
	})
	cfg.Runs, cfg.Jobs = 50, 1
	if _, err := Run(t.Context(), cfg); err == nil || !strings.Contains(err.Error(), "n = 3, seed 1: no room") || runs != 1 {
		t.Errorf("the study ended after %d runs with error %v, want the error of the first run", runs, err)
	}
}

// An interrupted study keeps the measures so far.
func TestStopped(t *testing.T) {
	t.Parallel()
	ctx, stop := context.WithCancel(t.Context())
	cfg := config(func(n int, seed uint64) (*record.Run, error) { return measured(n, seed), nil })
	cfg.Jobs, cfg.Progress = 1, func(Done) { stop() }
	s, err := Run(ctx, cfg)
	if !errors.Is(err, context.Canceled) || len(s.Series) != 3 || len(s.Series[0].Points) != 1 {
		t.Errorf("got error %v and study %+v", err, s)
	}
}
