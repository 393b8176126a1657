package interp

import (
	"context"
	"errors"

	"peerlab.example/peerlab/internal/chaos"
	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/testcoord/program"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// lacksFault returns an error for a kind of fault of the network that the machines or the peers turn out to lack.
// With strict, that is also a kind that a later version of a peer may lack.
func (c *Coordinator) lacksFault(ctx context.Context, k chaos.Kind, strict bool) (err error) {
	if c.opt.Lacks != nil && (k.OfNetwork() || k == chaos.Reset) {
		err = c.opt.Lacks(network.FaultKind(k))
	}
	if err != nil || k != chaos.Unreachable && k != chaos.Reset { // all releases know the others
		return err
	}
	upgrades := c.suite.Program.Any(func(s *program.Spec) bool { return len(s.Versions) > 0 })
	if strict && upgrades && c.opt.Faults == nil {
		return errors.New("another version of the program may use a peerlab release that does not support this fault")
	}
	return c.CheckFault(ctx, network.FaultKind(k))
}

func (f *stepRunner) runFault(ctx context.Context, a *suite.Fault) error {
	one := a.Fault.V
	one.For = one.Rule.For
	if a.For != nil {
		var err error
		if one.For, err = a.For.Bind(f.vars); err != nil || one.For == 0 {
			return err
		}
	}
	if f.step.Peers != nil {
		one.Peers = f.names
	}
	if f.onLiveChange == nil {
		f.coord.namedKinds.add(f.step, one.Rule)
	}
	out, err := f.coord.faults.Begin(ctx, one, f.begun)
	if out.Reached != nil && f.onLiveChange == nil { // a person at a prompt sees for themselves
		f.coord.syncFaults.add(f.step, one.Peers, out.Reached)
	}
	return f.applyFaultResult(out, err)
}

func (f *stepRunner) runHealFault(ctx context.Context, a *suite.HealFault) error {
	return f.coord.faults.HealFault(ctx, a.ID.V)
}
