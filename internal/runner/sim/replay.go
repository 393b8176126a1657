package sim

import (
	"context"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/sim/dump"
	"peerlab.example/peerlab/internal/testcoord/lab"
)

// This file supports running a simulation again: to step through it, or to learn more about a
// failure.

// Replay runs a spec, and returns a replay that can jump to any time of the run. No other run may
// use the simulator.
func (s *Simulator) Replay(ctx context.Context, setup *lab.Setup, spec *sim.Spec, book *record.Book) (*sim.Replay, error) {
	if err := s.Prepare(ctx, setup, spec); err != nil {
		return nil, err
	}
	return s.workersOf(spec).pool.Replay(ctx, spec, book)
}

// Reread samples the peers' states during the faults before a failed step. It does so in replays,
// because a query would change the run. The spec must have been passed to Simulate before.
func (s *Simulator) Reread(ctx context.Context, spec sim.Spec, run *record.Run, failed *record.Step) []record.Reading {
	return s.workersOf(&spec).pool.Reread(ctx, spec, run, failed)
}

// Dump reruns a job that has ended, and writes the state at its failure or its end to dir.
func (s *Simulator) Dump(ctx context.Context, j *lab.Job, dir string) (*dump.Summary, error) {
	spec := s.Spec(j.Setup, j.Suite)
	spec.Seed = j.Seed
	if err := s.Prepare(ctx, j.Setup, spec); err != nil {
		return nil, err
	}
	return s.workersOf(spec).pool.Dump(ctx, *spec, j.Book.Run(), j.Aborted, dir)
}
