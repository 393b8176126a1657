package coordinator

import (
	"context"
	"errors"
	"fmt"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/cli/cmdline"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/report"
	"peerlab.example/peerlab/internal/runner"
	"peerlab.example/peerlab/internal/testcoord/lab"
	"peerlab.example/peerlab/internal/testcoord/suite"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

// scripted is a runner that calls a function for each run.
type scripted struct {
	runner.Defaults
	run func(context.Context, *lab.Job) error
}

func (scripted) About() suite.Runner                         { return suite.Runner{Name: "process"} }
func (s scripted) Run(ctx context.Context, j *lab.Job) error { return s.run(ctx, j) }

// runAll runs the suites in a directory with a scripted runner, and returns the output.
func runAll(t *testing.T, run func(context.Context, *lab.Job) error, change func(*runFlags), suites ...string) (string, error) {
	t.Helper()
	dir := t.TempDir()
	for _, name := range suites {
		testfile.Write(t, filepath.Join(dir, name+".lab"), "peers alice\nlab sleep 1s\n")
	}
	f := &runFlags{runnerChoice: runnerChoice{runner: scripted{run: run}}, runnerName: "process", seed: 7, seedSet: true, runPlan: runPlan{parallel: 1}}
	if change != nil {
		change(f)
	}
	var out strings.Builder
	s := &session{flags: f, std: cmdline.Stdio{Out: &out, Err: &out}, display: &runDisplay{}}
	err := s.runOnce(t.Context(), []string{dir})
	return out.String(), err
}

// A run that fails outside of its steps has a report, and the other suites still run.
func TestFailedRun(t *testing.T) {
	t.Parallel()
	junit := filepath.Join(t.TempDir(), "junit.xml")
	out, err := runAll(t, func(_ context.Context, j *lab.Job) error {
		if j.Suite.Name == "bad" {
			j.Book.Write(record.Change{Step: &record.Step{Line: 2, Text: "lab sleep 1s", Status: record.Passed}})
			j.Book.Write(record.Change{Problem: &record.Problem{Text: "the simulation aborted: panic: no", Details: []string{"goroutine 1"}}})
		}
		j.Book.Write(record.Change{End: &record.End{}})
		return nil
	}, func(f *runFlags) { f.reports.junit = junit }, "bad", "good")
	for _, want := range []string{"FAIL the simulation aborted: panic: no\n     | goroutine 1\n", "add --seed 7", "1 of 2 runs passed", "failed: bad"} {
		if !strings.Contains(out, want) {
			t.Errorf("no %q in\n%s", want, out)
		}
	}
	if e := (cmdline.Exit{}); !errors.As(err, &e) || e.Code != cmdline.Failed {
		t.Errorf("got error %v, want exit code %d", err, cmdline.Failed)
	}
	if text, err := os.ReadFile(junit); err != nil || !strings.Contains(string(text), "lab sleep 1s") || !strings.Contains(string(text), "panic: no") {
		t.Errorf("the JUnit report lacks the step or the panic (%v):\n%s", err, text)
	}
}

// An error that prevents a run gives the session its exit code. The other suites still run, and the
// suite gets no further round.
func TestRunnerExitCodes(t *testing.T) {
	t.Parallel()
	no := errors.New("no")
	for _, tt := range []struct {
		err  error
		code int
	}{
		{&runner.UsageError{Err: no}, cmdline.Usage}, {fmt.Errorf("%w the cluster: %w", runner.ErrUnreachable, no), cmdline.Unreachable}, {no, 0},
	} {
		runs, junit := 0, filepath.Join(t.TempDir(), "junit.xml")
		_, err := runAll(t, func(context.Context, *lab.Job) error { runs++; return tt.err }, func(f *runFlags) {
			f.repeat, f.reports.junit = 3, junit
		}, "one", "two")
		e := cmdline.Exit{}
		if errors.As(err, &e); !errors.Is(err, no) || e.Code != tt.code || runs != 2 {
			t.Errorf("got %v with code %d after %d runs, want code %d", err, e.Code, runs, tt.code)
		}
		if text, err := os.ReadFile(junit); err != nil || strings.Count(string(text), "<error ") != 2 {
			t.Errorf("the JUnit report lacks an error for each suite (%v):\n%s", err, text)
		}
	}
}

// With --until-failure, the first failure interrupts parallel runs. Interrupted runs count neither
// as passed nor as failed.
func TestInterruptedRuns(t *testing.T) {
	t.Parallel()
	goodStarted := make(chan struct{})
	out, _ := runAll(t, func(ctx context.Context, j *lab.Job) error {
		if j.Suite.Name == "good" {
			close(goodStarted)
			<-ctx.Done()
			return context.Cause(ctx)
		}
		<-goodStarted
		j.Book.Write(record.Change{Problem: &record.Problem{Text: "no"}})
		j.Book.Write(record.Change{End: &record.End{}})
		return nil
	}, func(f *runFlags) { f.runPlan = runPlan{parallel: 2, untilFailure: true, repeat: 1} }, "bad", "good")
	if want := "0 of 1 run passed"; !strings.Contains(out, want) {
		t.Errorf("no %q in\n%s", want, out)
	}
}

func TestRunWithAnErrorSaysHowToRepeatIt(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "a.lab")
	testfile.Write(t, file, "peers alice\nlab sleep 1s\n")
	run := func(_ context.Context, j *lab.Job) error {
		j.Book.Write(record.Change{End: &record.End{}})
		return errors.New("no")
	}
	f := &runFlags{runnerChoice: runnerChoice{runner: scripted{run: run}}, runnerName: "process", seed: 7, seedSet: true, runPlan: runPlan{parallel: 1}}
	f.reports.dir = t.TempDir()
	var out strings.Builder
	s := &session{flags: f, std: cmdline.Stdio{Out: &out, Err: &out}, display: &runDisplay{site: report.NewSite()}}
	if err := s.runOnce(t.Context(), []string{file}); err == nil {
		t.Error("the session has passed")
	}
	served := httptest.NewRecorder()
	s.display.site.ServeHTTP(served, httptest.NewRequestWithContext(t.Context(), "GET", "/runs/1/", nil))
	written := testfile.Read(t, filepath.Join(f.reports.dir, "report.html"))
	for name, text := range map[string]string{"output": out.String(), "served page": served.Body.String(), "report": written} {
		if !strings.Contains(text, "add --seed 7") {
			t.Errorf("the %s does not say how to repeat the run", name)
		}
	}
}
