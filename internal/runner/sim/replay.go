package sim

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"hash"
	"maps"
	"os"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/sim/dump"
	"peerlab.example/peerlab/internal/testcoord/lab"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// This file supports running a simulation again: to step through it, or to learn more about a
// failure. The same seed gives the same run only with the same programs and suite, so a printed
// command carries their checksums.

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

// Sums returns two short checksums, such as "1f0c22ab-90aa417d". The first covers peerlab and the
// suite's programs, and the second the suite's text and its other files. The start of each image's
// digest follows, in the order of their names. Call it after Prepare or Simulate.
func (s *Simulator) Sums(of *suite.Suite) (string, error) {
	programs, text := sha256.New(), sha256.New()
	text.Write(bytes.Join(of.Sources, []byte{0}))
	spec := &sim.Spec{Engine: s.EngineFor(of)}
	s.mapPaths(spec, of)
	if spec.Unmodified != nil {
		spec.Unmodified.Images = nil // they have their own checksums
	}
	programs.Write([]byte(spec.Unmodified.Layout()))
	own, err := s.ownFile(spec)
	errs := []error{err, addFile(programs, own)}
	s.opening.Lock()
	defer s.opening.Unlock()
	for _, f := range spec.Named {
		if f.Program {
			errs = append(errs, addFile(programs, s.programs[f.From]))
			continue
		}
		files, err := appendFiles(nil, f)
		for _, file := range files {
			text.Write(file.Data)
		}
		errs = append(errs, err)
	}
	sums, digests := fmt.Sprintf("%.4x-%.4x", programs.Sum(nil), text.Sum(nil)), s.imageDigests(of)
	for _, name := range slices.Sorted(maps.Keys(digests)) {
		sums += fmt.Sprintf("-%.8s", strings.TrimPrefix(digests[name], "sha256:"))
	}
	return sums, errors.Join(errs...)
}

func addFile(sum hash.Hash, path string) error {
	data, err := os.ReadFile(path)
	sum.Write(data)
	return err
}

// CheckSums compares want, an earlier result of Sums, with the current checksums. Its error says
// whether the programs, the suite or certain images have changed.
func (s *Simulator) CheckSums(want string, of *suite.Suite) error {
	got, err := s.Sums(of)
	if err != nil || got == want {
		return err
	}
	const programs, text, firstImage = 0, 1, 2
	then, now := strings.Split(want, "-"), strings.Split(got, "-")
	if len(then) < firstImage || slices.ContainsFunc(then, func(sum string) bool { return len(sum) != len(now[programs]) }) {
		return fmt.Errorf("invalid checksum pair %q; example: %s", want, got)
	}
	var changed []string
	if then[programs] != now[programs] {
		changed = append(changed, strings.Join(append([]string{"this program"}, slices.Compact(of.Programs())...), " or "))
	}
	if then[text] != now[text] || len(then) != len(now) {
		name := of.File
		if slices.Contains(of.Needs, suite.CanFiles) {
			name += " or a file it references"
		}
		changed = append(changed, name)
	}
	for i, name := range slices.Sorted(maps.Keys(s.imageDigests(of))) {
		if len(then) == len(now) && then[firstImage+i] != now[firstImage+i] {
			changed = append(changed, "the image "+name)
		}
	}
	return fmt.Errorf("changed since the original run: %s; rerun the suite to get a new command", strings.Join(changed, ", "))
}
