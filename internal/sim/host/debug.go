package host

import (
	"context"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/sim/machine"
	"peerlab.example/peerlab/internal/sim/native/rebuilt"
)

// Debug runs a spec on native machines, for a debugger that follows the children of this process.
// The debugger sees the peers, but neither their clients nor the coordinator. There is no timeout
// in real time, so the run may stay at a breakpoint.
func Debug(ctx context.Context, guest, cacheDir string, spec *sim.Spec, book *record.Book) error {
	h, err := New(ctx, guest, cacheDir)
	if err != nil {
		return err
	}
	h.debugger, spec.Processes = &rebuilt.Debugger{}, true
	defer h.debugger.Close()
	_, err = h.Run(ctx, spec, book)
	return err
}

// debugged returns the program of a peer, which a debugger may follow.
func (l *simulatedLab) debugged(p machine.Program) machine.Program {
	if plain, ok := p.(*rebuilt.Program); ok && l.debugger != nil {
		return &rebuilt.Program{File: plain.File, Debugger: l.debugger}
	}
	return p
}
