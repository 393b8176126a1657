package study

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"strconv"
	"testing"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/chat"
	"peerlab.example/peerlab/internal/peer/workbench"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// guestMode is the argument that turns the test binary into a guest.
const guestMode = "guest-of-tests"

func itself() (*exec.Cmd, error) {
	path, err := os.Executable()
	return exec.Command(path, guestMode), err
}

func apps() []func() app.App { return []func() app.App{func() app.App { return chat.New() }} }

// TestTheoryAndSimulation compares the formulas with simulations of two sizes. The numbers may
// differ by a factor of three, because three runs give only a rough mean, and because the theory
// ignores the time of confirmations. A formula with a wrong unit or a wrong power of the number of
// peers would differ more.
//
// The wait for the first probe varies most. Its mean is 1 s, and it exceeds the bound only if the
// three waits add up to 15 s, which happens less than once in 10,000 times. News can also be a round
// of gossip early, because all peers gossip at almost the same moment.
func TestTheoryAndSimulation(t *testing.T) {
	t.Parallel()
	const file, most = "../../../examples/scale/scale.lab", 3
	values := []int{10, 20} // with 50 peers, Go's race detector itself sometimes fails: "CHECK failed: tsan_rtl.cpp"
	tuning := lan(t)
	specs := map[int]*sim.Spec{}
	for _, n := range values {
		specs[n] = scaleOf(t, file, n)
	}
	pool := sim.NewPool(itself)
	pool.Once = true
	s, err := Run(t.Context(), Config{
		Suite: &suite.Suite{Name: "scale", File: file}, Param: "n", Values: values, Seed: 1, Runs: 3, Jobs: 1,
		Specs: specs, Tuning: &tuning,
		Run: func(ctx context.Context, spec *sim.Spec) (*record.Run, error) {
			book := record.New(record.Run{})
			_, _, err := pool.Run(ctx, spec, book)
			if broke := (*sim.BrokenError)(nil); errors.As(err, &broke) {
				t.Log(broke.Stacks)
			}
			return book.Run(), err
		},
	})
	if err != nil || len(s.Failures) > 0 {
		t.Fatal(err, s.Failures)
	}
	compared := 0
	for _, series := range s.Series {
		for _, theory := range series.Theory {
			for _, p := range series.Points {
				want, ok := theory.At(values, p.Value)
				got := p.Line(theory.Of).Mean
				if !ok || got <= 0 || got > most*want || got+tuning.GossipInterval.Seconds() < want/most {
					t.Errorf("%s, %s of %d peers: measured %.3g, and predicted %.3g", series.Name, theory.Of, p.Value, got, want)
				}
				compared++
			}
		}
	}
	if compared != 2*6 {
		t.Errorf("compared %d numbers, want 12", compared)
	}
}

// scaleOf returns the spec of the suite with n peers. Idle traffic is measured for only 30 s.
func scaleOf(t *testing.T, file string, n int) *sim.Spec {
	t.Helper()
	table, err := workbench.Table(apps())
	if err != nil {
		t.Fatal(err)
	}
	src, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	params := map[string]string{"n": strconv.Itoa(n), "window": "30s"}
	runners := []suite.Runner{{Name: sim.RunnerName, Can: []suite.Ability{suite.CanKill}}}
	of, err := suite.Parse(file, src, suite.Options{Table: table, Read: os.ReadFile, Params: params, Runners: runners, Runner: sim.RunnerName})
	if err != nil {
		t.Fatal(err)
	}
	return &sim.Spec{Sources: of.Sources, Params: params, Runners: runners, Latency: "lan"}
}
