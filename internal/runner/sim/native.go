package sim

import (
	"errors"
	"fmt"
	"slices"

	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/sim/native"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// Parse is suite.Parse. With --fast, it also chooses the engine: see ParseFast.
func (s *Simulator) Parse(file string, src []byte, o suite.Options) (*suite.Suite, error) {
	if !s.fast {
		return suite.Parse(file, src, o)
	}
	unavailable := native.Check()
	if unavailable == nil && s.noBuild {
		unavailable = errors.New("--no-build disables native machines")
	}
	if unavailable != nil {
		unavailable = fmt.Errorf("%w; remove --fast", unavailable)
	}
	return ParseFast(file, src, o, About(false), unavailable)
}

// ParseFast parses a suite with the options of the simulation in one process. If that rejects the suite,
// it gets the abilities of machines, and suite.Suite.Native. The order matters, because the default fault set
// depends on the abilities. unavailable says why there are no native machines, or is nil.
func ParseFast(file string, src []byte, o suite.Options, machines suite.Runner, unavailable error) (*suite.Suite, error) {
	of, rejected := suite.Parse(file, src, o)
	if rejected == nil {
		return of, nil
	}
	o.Runners, o.Lacks = Among(o.Runners, machines), nil
	of, err := suite.Parse(file, src, o)
	if err != nil {
		return nil, err
	}
	if unavailable != nil {
		return nil, fmt.Errorf("%w\n%s needs simulated machines, but %w", rejected, file, unavailable)
	}
	of.Native = true
	return of, nil
}

// Among returns a copy of all runners, with another description of the simulation.
func Among(all []suite.Runner, simulation suite.Runner) []suite.Runner {
	all = slices.Clone(all)
	all[slices.IndexFunc(all, func(r suite.Runner) bool { return r.Name == sim.RunnerName })] = simulation
	return all
}
