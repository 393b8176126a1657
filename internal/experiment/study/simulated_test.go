package study

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"testing"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/chat"
	"peerlab.example/peerlab/internal/membership"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/testkit/need"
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
	need.Slow(t)
	const most = 3
	src, errSrc := os.ReadFile("../../../examples/scale/scale.lab")
	tuning, err := membership.Profile("lan")
	if err := errors.Join(errSrc, err); err != nil {
		t.Fatal(err)
	}
	// With 50 peers, Go's race detector itself sometimes fails: "CHECK failed: tsan_rtl.cpp".
	g := grid(t, string(src), "n=10,20", "window=30s")
	g.Runs = 3
	pool := sim.NewPool(itself)
	pool.Once = true
	s, err := results(t.Context(), g, 1, func(ctx context.Context, spec *sim.Spec) (*record.Run, error) {
		book := record.New(record.Run{})
		_, _, err := pool.Run(ctx, spec, book)
		if broke := (*sim.AbortError)(nil); errors.As(err, &broke) {
			t.Log(broke.Stacks)
		}
		return book.Run(), err
	})
	if err != nil || len(s.Failures) > 0 {
		t.Fatal(err, s.Failures)
	}
	compared := 0
	for _, m := range s.Measures {
		early := record.Number(tuning.GossipInterval)
		if m.Unit != record.Nanoseconds {
			early = 0
		}
		for i, c := range m.Cells {
			for statistic, want := range c.Expected {
				if got := c.Figures[statistic].Mean; got <= 0 || got > most*want || got+early < want/most {
					t.Errorf("%s, %s of %s peers: measured %.3g, and predicted %.3g", m.Name, statistic, s.Points[i].Values[0], got, want)
				}
				compared++
			}
		}
	}
	if compared != 2*6 {
		t.Errorf("compared %d numbers, want 12", compared)
	}
}
