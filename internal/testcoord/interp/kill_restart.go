package interp

import (
	"context"

	"peerlab.example/peerlab/internal/chaos"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/testcoord/crew"
	"peerlab.example/peerlab/internal/testcoord/suite"
	"peerlab.example/peerlab/internal/testcoord/words"
)

func (f *stepRunner) runChange(ctx context.Context, a *suite.Change) error {
	switch a.Verb.V {
	case "stop":
		f.coord.faults.CancelRestore(f.names)
		return f.coord.Stop(ctx, f.names)
	case "thaw":
		f.coord.faults.CancelRestore(f.names)
		return f.coord.Thaw(ctx, f.names)
	case "restart":
		f.coord.faults.CancelRestore(f.names)
		defer f.coord.faults.Changing(f.names)()
		f.coord.faults.Forget(chaos.Clock, f.names)
		if err := f.setVersion(a); err != nil {
			return err
		}
		if a.Moves {
			return f.coord.Move(ctx, f.names, a.To.V)
		}
		if !a.AsNew {
			return f.coord.Restart(ctx, f.names)
		}
		f.coord.faults.Forget(chaos.Disk, f.names)
		return f.coord.Renew(ctx, f.names)
	}
	return f.runFault(ctx, &suite.Fault{Fault: words.Known(chaos.Fault{Kind: chaos.Kind(a.Verb.V)})})
}

func (f *stepRunner) setVersion(a *suite.Change) error {
	if a.Version == "" {
		return nil
	}
	if heirs := f.coord.suite.PeersInheriting(f.names, a.Version); len(heirs) > 0 { // the parser cannot note "others" and variables
		f.trace.Detail("%s overrides the program configured for %s", a.Version, phrase.JoinFirst(heirs, 5, ", "))
	}
	f.coord.NoteVersion(f.names, a.Version)
	return crew.Each(f.names, func(name string) error { return f.coord.opt.SetVersion(name, a.Version) })
}
