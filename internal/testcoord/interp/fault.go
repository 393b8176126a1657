package interp

import (
	"context"
	"errors"

	"peerlab.example/peerlab/internal/chaos"
	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/testcoord/program"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// lacksFault returns an error if this run cannot inject network faults of kind k, because the
// machines do not support them or a peer runs a peerlab release that is too old. If strict is set,
// it also returns one if the suite may switch peers to another version, which might be too old.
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

// runFault runs a step that injects a single fault, such as a partition or a full disk. Some faults
// can be checked for an effect only at the end of the run, so it registers them for that, unless
// the line was typed at the interactive prompt (f.onLiveChange is set).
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
		f.coord.watched.add(f.step.Text, one.Rule)
	}
	out, err := f.coord.faults.Begin(ctx, one, f.signalStarted)
	if out.Reached != nil && f.onLiveChange == nil { // a person at a prompt sees for themselves
		f.coord.syncFaults.add(f.step, one.Peers, out.Reached)
	}
	return f.applyFaultResult(out, err)
}

func (f *stepRunner) runHealFault(ctx context.Context, a *suite.HealFault) error {
	return f.coord.faults.HealFault(ctx, a.ID.V)
}
