package study

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"go.uber.org/goleak"

	"peerlab.example/peerlab/internal/experiment/explore"
	"peerlab.example/peerlab/internal/measure"
	"peerlab.example/peerlab/internal/peer/workbench"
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

// grid returns the grid of a suite, with two runs for each point.
func grid(t *testing.T, src string, vary ...string) *Grid {
	t.Helper()
	table, errTable := workbench.Table(apps())
	axes, err := ReadAxes(vary, nil)
	if err := errors.Join(errTable, err); err != nil {
		t.Fatal(err)
	}
	g := &Grid{Axes: axes, Seed: 1, Runs: 2}
	runners := []suite.Runner{{Name: sim.RunnerName, Can: []suite.Ability{suite.CanKill}}}
	for _, values := range Combinations(axes) {
		params := map[string]string{}
		for i, a := range axes {
			params[a.Name] = values[i]
		}
		of, err := suite.Parse("scale.lab", []byte(src), suite.Options{Table: table, Params: params, Runners: runners, Runner: sim.RunnerName})
		if err != nil {
			t.Fatal(err)
		}
		spec := sim.Spec{Sources: of.Sources, Params: params, Runners: runners, Latency: "lan"}
		g.Points = append(g.Points, Point{Values: values, Spec: spec, Peers: of.Peers, Suite: of})
	}
	return g
}

func results(ctx context.Context, g *Grid, jobs int, run explore.Runner) (*report.Study, error) {
	search := g.Search(slices.Repeat([]explore.Runner{run}, len(g.Points)))
	search.Jobs = jobs
	found, err := explore.Run(ctx, search)
	return g.Results(found.Summaries), err
}

const sizes = `param n = 3
param mode = a
peers p[1..$n]
measure news from sent to message
measure nothing from sent to joined
all init
`

// measured returns a run of n peers. News reaches peer i after i × seed seconds, and each peer
// sends n packets per second.
func measured(n int, seed uint64) *record.Run {
	var news, packets []record.Sample
	for i := range n {
		news = append(news, record.DurationSample("", time.Second, time.Second*time.Duration(1+int(seed)*i)))
		packets = append(packets, record.Sample{Value: record.Number(n)})
	}
	return &record.Run{
		Over:     true,
		Measures: []record.Measure{measure.New("news", record.Nanoseconds, news), measure.New("packets", record.PerSecond, packets)},
		Steps: []record.Step{
			{Text: "all init", Kind: record.CommandStep, Status: record.Passed, Duration: time.Second},
			{Text: "expect all members alive = $n", Kind: record.ExpectStep, Status: record.Passed, Duration: time.Duration(n) * time.Second},
			{Text: "expect at once", Kind: record.ExpectStep, Status: record.Passed},
		},
	}
}

// changed returns a runner whose runs come from measured. change may alter them, or return an error.
func changed(change func(r *record.Run, n int, seed uint64) error) explore.Runner {
	return func(_ context.Context, spec *sim.Spec) (*record.Run, error) {
		n, _ := strconv.Atoi(spec.Params["n"])
		run := measured(n, spec.Seed)
		if err := change(run, n, spec.Seed); err != nil {
			return nil, err
		}
		return run, nil
	}
}

func unchanged(*record.Run, int, uint64) error { return nil }

func checkTable(t *testing.T, table report.Table, want ...string) {
	t.Helper()
	var got []string
	for _, row := range append([][]string{table.Head}, table.Rows...) {
		got = append(got, strings.Join(row, " | "))
	}
	if d := cmp.Diff(want, append(got, table.Notes...)); d != "" {
		t.Errorf("%s (-want +got):\n%s", table.Title, d)
	}
}

// The medians of the two runs with 3 peers are 1 s and 2 s. So their standard error is 0.5 s, and t is 12.7.
func TestStudy(t *testing.T) {
	t.Parallel()
	s, err := results(t.Context(), grid(t, sizes, "n=5,3", "mode=b,a"), 2, changed(unchanged))
	if err != nil || len(s.Measures) != 4 || len(s.Trials) != 8 || len(s.Values)+len(s.Series) > 0 {
		t.Fatalf("got error %v and the study %+v", err, s)
	}
	checkTable(t, s.Table(&s.Measures[0]),
		"n | mode | mean | p50 | p95 | max | values | runs",
		"3 | b | 1.5s ±6.4s | 1.5s ±6.4s | 3s ±13s | 3s ±13s | 6 | 2",
		"3 | a | 1.5s ±6.4s | 1.5s ±6.4s | 3s ±13s | 3s ±13s | 6 | 2",
		"5 | b | 3s ±13s | 3s ±13s | 6s ±25s | 6s ±25s | 10 | 2",
		"5 | a | 3s ±13s | 3s ±13s | 6s ±25s | 6s ±25s | 10 | 2",
	)
	checkTable(t, s.Table(&s.Measures[1]),
		"n | mode | mean | values | runs", "3 | b | - | 0 | 0 of 2", "3 | a | - | 0 | 0 of 2", "5 | b | - | 0 | 0 of 2", "5 | a | - | 0 | 0 of 2",
	)
}

func TestSeries(t *testing.T) {
	t.Parallel()
	s, err := results(t.Context(), grid(t, sizes, "n=5,3"), 2, changed(unchanged))
	if err != nil || s.Param != "n" || !slices.Equal(s.Values, []int{3, 5}) {
		t.Fatalf("got error %v and the study %+v", err, s)
	}
	flat := func(n record.Number) report.Spread { return report.Spread{Mean: n, Low: n, High: n} }
	want := []report.Series{
		{Name: "news", Points: []report.SeriesPoint{
			{Value: 3, Runs: 2, Samples: 6, Median: report.Spread{Mean: 1.5, Low: 1, High: 2}, Most: report.Spread{Mean: 3, Low: 2, High: 4}},
			{Value: 5, Runs: 2, Samples: 10, Median: report.Spread{Mean: 3, Low: 2, High: 4}, Most: report.Spread{Mean: 6, Low: 4, High: 8}},
		}},
		{Name: "packets", Rate: true, Points: []report.SeriesPoint{
			{Value: 3, Runs: 2, Samples: 6, Least: flat(3), Median: flat(3), Most: flat(3)},
			{Value: 5, Runs: 2, Samples: 10, Least: flat(5), Median: flat(5), Most: flat(5)},
		}, Theory: []report.Theory{{Of: "median", Name: "no theory describes this measure", Numbers: []float64{-1, -1}}}},
		{Name: "expect all members alive = $n", Points: []report.SeriesPoint{
			{Value: 3, Runs: 2, Samples: 2, Least: flat(3), Median: flat(3), Most: flat(3)},
			{Value: 5, Runs: 2, Samples: 2, Least: flat(5), Median: flat(5), Most: flat(5)},
		}},
	}
	if d := cmp.Diff(want, s.Series); d != "" {
		t.Error(d)
	}
}

// Failed runs keep their measures, except in Series. The tables say what the figures lack.
func TestFailedRuns(t *testing.T) {
	t.Parallel()
	s, err := results(t.Context(), grid(t, sizes, "n=3,5,7"), 1, changed(func(r *record.Run, n int, seed uint64) error {
		switch {
		case n == 3 && seed == 2:
			r.Steps[2].Status, r.Steps[2].Err = record.Failed, "max is never"
			r.Measures[0].Samples[2].Value = record.Never
			r.Measures[0] = measure.Summed(r.Measures[0])
		case n == 5 && seed == 2:
			r.Steps[0].Status, r.Steps[0].Err = record.Failed, "no"
			r.Measures[0].Warnings = []record.Warning{record.Unmeasured.At(nil, "p2 has no value")}
		case n == 7 && seed == 1:
			return &sim.AbortError{Seed: seed, Why: "panic: no", Stacks: "goroutine 1"}
		}
		return nil
	}))
	if err != nil {
		t.Fatal(err)
	}
	checkTable(t, s.Table(&s.Measures[0]),
		"n | mean | p50 | p95 | max | values | missed | runs",
		"3 | never in 1 of 2 | 1.5s ±6.4s | never in 1 of 2 | never in 1 of 2 | 6 | 1 | 2",
		"5 | 3s ±13s | 3s ±13s | 6s ±25s | 6s ±25s | 10 | 0 | 2, 1 broke off",
		"7 | 6s | 6s | 12s | 12s | 7 | 0 | 1 of 2",
		"warning: n = 5: 1 run; seed 2: p2 has no value",
	)
	checkTable(t, s.Overview(), "n | runs | failed | broke off", "3 | 2 | 1 | 0", "5 | 2 | 1 | 1", "7 | 2 | 1 | 1")
	want := []string{"n = 3, seed 2: expect at once: max is never", "n = 5, seed 2: all init: no", "n = 7, seed 1: the simulation aborted: panic: no"}
	if d := cmp.Diff(want, s.Failures); d != "" {
		t.Error(d)
	}
	if got := s.Series[0].Points[1]; got.Runs != 1 || got.Samples != 5 {
		t.Errorf("got %+v in the series, want 1 run with 5 samples", got)
	}
}

// A run has the warnings of a spread only once, but they hold for all its parts.
func TestWarningsOfASpread(t *testing.T) {
	t.Parallel()
	g := grid(t, sizes+"measure spread from publish to deliver per id within 1s\n", "n=3")
	s, err := results(t.Context(), g, 1, changed(func(r *record.Run, _ int, _ uint64) error {
		whole := record.Measure{Name: "spread", Unit: record.Nanoseconds, Warnings: []record.Warning{record.Unmeasured.At(nil, "left out 1 of 2 keys")}}
		r.Measures = append(r.Measures, whole, measure.New("spread.reached", record.Share, []record.Sample{{Value: 1}}))
		return nil
	}))
	if err != nil {
		t.Fatal(err)
	}
	checkTable(t, s.Table(&s.Measures[3]),
		"n | mean | values | runs", "3 | 100% ±0 | 2 | 2", "warning: n = 3: 2 runs; seed 1: left out 1 of 2 keys",
	)
	if got := s.Trials[0].Measure("spread.reached").Warnings; len(got) != 1 {
		t.Errorf("got the gaps %v for a run, want the spread's gap", got)
	}
}

// All points have the same seeds, and their runs go side by side.
func TestJobsCrossPoints(t *testing.T) {
	t.Parallel()
	g := grid(t, sizes, "n=3,4,5")
	g.Seed = 7
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		s, err := results(t.Context(), g, 6, changed(func(*record.Run, int, uint64) error {
			<-time.After(time.Minute)
			return nil
		}))
		got := ""
		for _, trial := range s.Trials {
			got += fmt.Sprint(trial.Measure("news").Format(trial.Measure("news").Max), " ")
		}
		if want := "14s 16s 21s 24s 28s 32s "; err != nil || got != want || time.Since(began) != time.Minute {
			t.Errorf("got error %v and %q after %s, want %q after a minute", err, got, time.Since(began), want)
		}
	})
}

// The study ends if a run cannot start, and the error names the run.
func TestBrokenRun(t *testing.T) {
	t.Parallel()
	runs := 0
	_, err := results(t.Context(), grid(t, sizes, "n=3,5"), 1, changed(func(*record.Run, int, uint64) error {
		runs++
		return errors.New("no room")
	}))
	if err == nil || !strings.Contains(err.Error(), "n = 3, seed 1: no room") || runs != 1 {
		t.Errorf("the study ended after %d runs with error %v, want the error of the first run", runs, err)
	}
}

// An interrupted study keeps the measures so far, and all points.
func TestStopped(t *testing.T) {
	t.Parallel()
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	s, err := results(ctx, grid(t, sizes, "n=3,5"), 1, changed(func(_ *record.Run, _ int, seed uint64) error {
		if seed == 2 {
			stop()
		}
		return ctx.Err()
	}))
	if !errors.Is(err, context.Canceled) {
		t.Errorf("got error %v", err)
	}
	checkTable(t, s.Overview(), "n | runs | failed | broke off", "3 | 1 of 2 | 0 | 0", "5 | 0 of 2 | 0 | 0")
}

// TestOverloadedRuns checks that a run marks the waits of its point, and a measure only itself.
func TestOverloadedRuns(t *testing.T) {
	t.Parallel()
	s, err := results(t.Context(), grid(t, sizes, "n=3,5"), 1, changed(func(r *record.Run, n int, seed uint64) error {
		if n == 5 && seed == 1 {
			r.Warnings = []record.Warning{record.Overloaded.At(nil, "of the run")}
			r.Measures[0].Warnings = []record.Warning{record.Overloaded.At(nil, "of the news")}
		}
		return nil
	}))
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, m := range s.Measures {
		got = append(got, fmt.Sprint(m.Name, " ", m.Cells[0].Overloaded, m.Cells[1].Overloaded))
	}
	if d := cmp.Diff([]string{"news 0 1", "nothing 0 0", "packets 0 0", "expect all members alive = $n 0 1"}, got); d != "" {
		t.Errorf("overloaded runs (-want +got):\n%s", d)
	}
}
