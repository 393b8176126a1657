package sim

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"strings"
	"sync"
	"time"

	"github.com/spf13/pflag"

	"peerlab.example/peerlab/internal/lib/atomicfile"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/runner"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/sim/guest"
	"peerlab.example/peerlab/internal/sim/wasm"
	"peerlab.example/peerlab/internal/system/gobuild"
	"peerlab.example/peerlab/internal/testcoord/lab"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// Hidden commands of "peerlab coordinator" for the processes of simulations.
const (
	Worker      = "machine-worker" // calls host.Work with two arguments
	FastWorker  = "fast-worker"    // calls fast.Work
	DebugWorker = "debug-worker"   // calls RunDebugged with one argument
)

// Simulator runs simulations with the settings from its flags. Explorations and studies use it too.
type Simulator struct {
	runner.Plain
	// Latency is the latency profile.
	Latency string
	fast    bool
	noBuild bool
	guest   string

	opening  sync.Mutex        // held by Open
	programs map[string]string // guarded by opening; see program
	pool     *sim.Pool         // set by Open, like made, which is nil for fast runs
	made     *guest.Guest
	worker   *gobuild.Built // set by Open if fast runs are deterministic
	held     []*guest.Guest // guarded by opening; all that must stay in the cache
	warned   bool           // guarded by opening; see hold
}

// Flags registers the flags.
func (s *Simulator) Flags(f *pflag.FlagSet) {
	s.LatencyFlag(f)
	f.BoolVar(&s.fast, "fast", false, "run applications natively in one process: much faster, but without power loss")
	f.BoolVar(&s.noBuild, "no-build", false, "with --fast, start without building its worker; runs are then not deterministic")
	f.StringVar(&s.guest, "guest", "", "WebAssembly `FILE` of the peers (default: built from this program when first needed)")
}

// LatencyFlag registers only --latency.
func (s *Simulator) LatencyFlag(f *pflag.FlagSet) {
	f.StringVar(&s.Latency, "latency", suite.Latencies()[0], "distance between peers: "+strings.Join(suite.Latencies(), ", "))
}

// Check returns an error if a flag is invalid.
func (s *Simulator) Check() error {
	err := phrase.OneOf(s.Latency, suite.Latencies())
	switch {
	case err != nil:
		return &runner.UsageError{Err: fmt.Errorf("--latency: %w", err)}
	case s.noBuild && !s.fast:
		return &runner.UsageError{Err: errors.New("--no-build only works with --fast")}
	case s.fast && s.guest != "":
		return &runner.UsageError{Err: errors.New("--fast and --guest cannot be combined")}
	}
	return nil
}

// Again returns the flags for repeating a run. For fast runs, exact is only known after Open.
func (s *Simulator) Again() (flags []string, exact bool) {
	var out []string
	if s.Latency != suite.Latencies()[0] {
		out = append(out, "--latency", s.Latency)
	}
	if s.guest != "" {
		out = append(out, "--guest", s.guest)
	}
	if s.fast {
		out = append(out, "--fast")
	}
	if s.noBuild {
		out = append(out, "--no-build")
	}
	return out, s.Settings().Deterministic
}

// Settings describes the simulation for its results. Call it after Open.
func (s *Simulator) Settings() record.Settings {
	if s.fast {
		return record.Settings{Mode: "fast", Latency: s.Latency, Deterministic: s.worker != nil}
	}
	return record.Settings{Mode: "default", Latency: s.Latency, Deterministic: true}
}

// Spec returns the spec of a suite, without a seed.
func (s *Simulator) Spec(setup *lab.Setup, of *suite.Suite) *sim.Spec {
	spec := &sim.Spec{
		Added: of.Added, Routers: of.Routers, Links: of.Links, Sources: of.Sources, Params: setup.Suites.Params,
		Runners: setup.Suites.Runners, Latency: s.Latency, Gossip: of.Profile(), Date: of.Date,
		KeepGoing: setup.KeepGoing, KeepEvents: setup.KeepEvents, Timeout: setup.Timeout, StepTimeout: setup.StepTimeout,
		ShowsEvents: setup.ShowsEvents, ReadsEvents: setup.ReadsEvents,
	}
	move(spec, of)
	return spec
}

// Simulate runs a spec, and returns the logs of its peers. See sim.Pool.
func (s *Simulator) Simulate(ctx context.Context, setup *lab.Setup, spec *sim.Spec, book *record.Book) (logs map[string]string, err error) {
	if err := s.Prepare(ctx, setup, spec); err != nil {
		return nil, err
	}
	logs, _, err = s.pool.Run(ctx, spec, book)
	return logs, err
}

// Open finds or builds the guest, or the worker of fast runs. Simulate calls Open if necessary.
func (s *Simulator) Open(ctx context.Context, setup *lab.Setup) error {
	s.opening.Lock()
	defer s.opening.Unlock()
	if s.pool != nil {
		return nil
	}
	s.programs = map[string]string{}
	if s.fast {
		return s.openFast(ctx, setup)
	}
	b, err := gobuild.UserBuilder(setup.Say)
	if err != nil {
		return err
	}
	g, err := guest.Find(ctx, guest.Config{Builder: b, File: s.guest})
	if wrong := (*guest.FileError)(nil); errors.As(err, &wrong) {
		return &runner.UsageError{Err: fmt.Errorf("--guest %s: %w", s.guest, atomicfile.Reason(wrong.Err))}
	}
	if err != nil {
		return err
	}
	s.made = g
	s.hold(setup, g)
	s.pool = sim.NewPool(func() (*exec.Cmd, error) {
		cmd, err := setup.Itself("coordinator", Worker, g.File, g.Compiled)
		if err == nil && g.Host != "" {
			cmd.Path = g.Host
		}
		return cmd, err
	})
	s.pool.Compiling = func(waited time.Duration) { setup.Say("still compiling, after %s", waited) }
	return nil
}

// hold keeps a guest in the cache until Close. It warns of the first guest from an unknown version of Go.
func (s *Simulator) hold(setup *lab.Setup, g *guest.Guest) {
	s.held = append(s.held, g)
	if warning := wasm.Warning(g.File); warning != "" && !s.warned {
		setup.Say("%s", warning)
		s.warned = true
	}
}

// Close ends the worker processes. Call it after all runs have ended.
func (s *Simulator) Close() {
	if s.pool != nil {
		s.pool.Close()
	}
	if s.worker != nil {
		s.worker.Close()
	}
	for _, g := range s.held {
		g.Close()
	}
}
