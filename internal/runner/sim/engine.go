package sim

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/lib/atomicfile"
	"peerlab.example/peerlab/internal/runner"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/sim/guest"
	"peerlab.example/peerlab/internal/sim/wasm"
	"peerlab.example/peerlab/internal/system/gobuild"
	"peerlab.example/peerlab/internal/testcoord/lab"
)

// engine runs the specs that need the same build of this program.
type engine struct {
	pool  *sim.Pool
	guest *guest.Guest // nil if all peers are in one process
}

// engineKey tells the engines of a Simulator apart. For its fields, see guest.Config.
type engineKey struct{ native, instrumented bool }

func keyOf(spec *sim.Spec) engineKey {
	return engineKey{spec.Native, spec.Native && spec.PeersRunGuest()}
}

// engineOf returns the engine of a spec. Before Open, its fields are nil.
func (s *Simulator) engineOf(spec *sim.Spec) engine {
	s.opening.Lock()
	defer s.opening.Unlock()
	return s.engines[keyOf(spec)]
}

// Open finds or builds the guest or the worker that a spec needs. Simulate calls Open if necessary.
func (s *Simulator) Open(ctx context.Context, setup *lab.Setup, spec *sim.Spec) (err error) {
	s.opening.Lock()
	defer s.opening.Unlock()
	if s.engines == nil {
		s.engines, s.programs = map[engineKey]engine{}, map[string]string{}
	}
	key := keyOf(spec)
	e, open := s.engines[key]
	if open {
		return nil
	}
	if s.fast && spec.PeersRunGuest() && ignoresRaceFlag() {
		setup.Say("-race in GOFLAGS does not apply to the peers, which run this program; build it with -race")
	}
	if s.fast && !key.native {
		e.pool, err = s.openFast(ctx, setup)
	} else {
		e, err = s.openMachines(ctx, setup, key)
	}
	if err == nil {
		s.engines[key] = e
	}
	return err
}

// ignoresRaceFlag reports whether GOFLAGS asks for a race detector that this program lacks.
// Its guest and its worker are built like the program itself.
func ignoresRaceFlag() bool {
	isRace := func(flag string) bool { return strings.TrimSuffix(strings.TrimLeft(flag, "-"), "=true") == "race" }
	return slices.ContainsFunc(strings.Fields(os.Getenv("GOFLAGS")), isRace) && gobuild.Self().Setting("-race") != "true"
}

func (s *Simulator) openMachines(ctx context.Context, setup *lab.Setup, key engineKey) (engine, error) {
	b, err := gobuild.UserBuilder(setup.Say)
	if err != nil {
		return engine{}, err
	}
	g, err := guest.Find(ctx, guest.Config{
		Builder: b, File: s.guest, Native: key.native, Instrumented: key.instrumented, Debug: s.sources,
	})
	if wrong := (*guest.FileError)(nil); errors.As(err, &wrong) {
		err = &runner.UsageError{Err: fmt.Errorf("--guest %s: %w", s.guest, atomicfile.Reason(wrong.Err))}
	}
	if err != nil {
		return engine{}, err
	}
	s.hold(setup, g)
	pool := MachinePool(g, setup.Itself)
	pool.Compiling = func(waited time.Duration) { setup.Say("still compiling after %s", waited) }
	return engine{pool, g}, nil
}

// MachinePool returns a pool that runs a guest on machines. For itself, see lab.Setup.
func MachinePool(g *guest.Guest, itself func(args ...string) (*exec.Cmd, error)) *sim.Pool {
	return sim.NewPool(func() (*exec.Cmd, error) {
		cmd, err := itself("coordinator", Worker, g.File, g.Compiled)
		if err == nil && g.Host != "" {
			cmd.Path = g.Host
		}
		return cmd, err
	})
}

// hold keeps a guest in the cache until Close. It warns of the first guest that is from an unknown version
// of Go, or whose coverage would be lost.
func (s *Simulator) hold(setup *lab.Setup, g *guest.Guest) {
	s.held = append(s.held, g)
	warning := ""
	if b := gobuild.ReadBinary(g.File); b == nil {
		warning = wasm.Warning(g.File)
	} else if b.Setting("-cover") == "true" && os.Getenv("GOCOVERDIR") == "" {
		warning = "the peers are built with -cover, but write no coverage; set GOCOVERDIR to a directory"
	}
	if warning != "" && !s.warned {
		setup.Say("%s", warning)
		s.warned = true
	}
}
