package interp

import (
	"context"

	"peerlab.example/peerlab/internal/chaos"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/testcoord/crew"
	"peerlab.example/peerlab/internal/testcoord/suite"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// runChange runs "lab stop", "lab thaw", "lab restart", "lab kill" or "lab freeze". The first three
// override an earlier timed fault, so they cancel the return of the peers that it has scheduled.
// The last two run as faults.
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
		// The peers count as down during the restart, and their clock skews end with their
		// processes.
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

// setVersion switches the peers of a restart to another version of the program, if the line names
// one.
func (f *stepRunner) setVersion(a *suite.Change) error {
	if a.Version == "" {
		return nil
	}
	// The parser points this out too, but cannot if "others" or a variable selects the peers.
	if heirs := f.coord.suite.PeersInheriting(f.names, a.Version); len(heirs) > 0 {
		f.trace.Detail("%s overrides the program configured for %s", a.Version, phrase.JoinFirst(heirs, 5, ", "))
	}
	f.coord.NoteVersion(f.names, a.Version)
	return crew.Each(f.names, func(name string) error { return f.coord.opt.SetVersion(name, a.Version) })
}
