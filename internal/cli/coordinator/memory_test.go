package coordinator

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"peerlab.example/peerlab/internal/lib/sleep"
	"peerlab.example/peerlab/internal/peer/workbench"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/system/memory"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// placed is a runner with a name, which may simulate.
type placed struct {
	name   string
	engine sim.Engine
}

func (p placed) About() suite.Runner               { return suite.Runner{Name: p.name, Virtual: p.name == "sim"} }
func (p placed) ReproduceFlags() ([]string, bool)  { return nil, true }
func (p placed) EngineFor(*suite.Suite) sim.Engine { return p.engine }
func (placed) FallsBack(*suite.Suite) bool         { return false }

func TestDemand(t *testing.T) {
	t.Parallel()
	table, err := workbench.Table(nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		profile string
		runner  placed
		bytes   float64
		advice  string
	}{
		{"none", placed{"sim", sim.OneProcess}, 1000 * fastPeerBytes, "try fewer peers"},
		{"lan", placed{"sim", sim.OneProcess}, 1000*fastPeerBytes + 1e6*memberPairBytes, `try fewer peers, or "profile none"`},
		{"none", placed{"sim", sim.WebAssembly}, 1000 * machinePeerBytes, "try fewer peers, or --fast"},
		{"none", placed{name: "process"}, 1000 * realPeerBytes, "try fewer peers, or --fast"},
		{"none", placed{name: "kubernetes"}, 0, "try fewer peers"},
	} {
		var d memoryEstimate
		for _, n := range []int{10, 1000} {
			of, err := suite.Parse("x.lab", fmt.Appendf(nil, "profile %s\npeers p[1..%d]", c.profile, n), suite.Options{Table: table})
			if err != nil {
				t.Fatal(err)
			}
			d.add(of, c.runner)
		}
		if d.bytes != c.bytes || d.advice() != c.advice {
			t.Errorf("profile %s with %v: got %g bytes and %q, want %g and %q", c.profile, c.runner, d.bytes, d.advice(), c.bytes, c.advice)
		}
	}
}

func TestMemoryGuard(t *testing.T) {
	t.Parallel()
	one := memoryEstimate{peers: 100, bytes: 1e9, cheaperOptions: []string{"fewer peers"}}
	four := one
	four.concurrentRuns, four.concurrencyFlag = 4, "--jobs"
	const warning = "warning: 4 runs with 100 peers may need 4.0 GB of memory, and only 2.0 GB are free; try a lower --jobs, or fewer peers"
	const short = "out of memory: all 2.0 GB of free memory was used"
	for _, c := range []struct {
		memoryEstimate
		uses, started float64 // of 2 GB
		said, err     string
	}{
		{one, 1.9e9, 1, "", ""},
		{four, 1.9e9, 0, warning, ""},
		{four, 3e9, 0, warning, short + "; 4 runs with 100 peers would need about 4.0 GB; try a lower --jobs, or fewer peers"},
		{one, 3e9, 1, "", short + "; 1 run with 100 peers would need more; try fewer peers"},
		{one, 3e9, 0.25, "", short + " by 25% of the peers; 1 run with 100 peers would need about 8.0 GB; try fewer peers"},
	} {
		synctest.Test(t, func(t *testing.T) {
			var said strings.Builder
			began := time.Now()
			g := memoryGuard{
				memoryEstimate: c.memoryEstimate, started: func() float64 { return c.started },
				free: func() (int64, bool) { return int64(2e9 - min(c.uses, 1e8*time.Since(began).Seconds())), true },
				say:  func(format string, args ...any) { fmt.Fprintf(&said, format, args...) },
			}
			var cause error
			err := g.run(t.Context(), func(ctx context.Context) {
				_ = sleep.For(ctx, time.Minute)
				cause = context.Cause(ctx)
			})
			if said.String() != c.said || (err != nil || c.err != "") && fmt.Sprint(err) != c.err {
				t.Errorf("got the warning %q and the error %v, want %q and %q", &said, err, c.said, c.err)
			}
			if errors.Is(cause, memory.ErrShort) != (c.err != "") {
				t.Errorf("the work has ended with %v", cause)
			}
		})
	}
}
