package sim

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"hash"
	"os"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/testcoord/lab"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// Replay runs a spec, and returns a replay that can jump to any time of the run. No other run may
// use the simulator.
func (s *Simulator) Replay(ctx context.Context, setup *lab.Setup, spec *sim.Spec, book *record.Book) (*sim.Replay, error) {
	if err := s.Prepare(ctx, setup, spec); err != nil {
		return nil, err
	}
	return s.workersOf(spec).pool.Replay(ctx, spec, book)
}

// Reread is sim.Pool.Reread for a spec that Simulate has got.
func (s *Simulator) Reread(ctx context.Context, spec sim.Spec, run *record.Run, failed *record.Step) []record.Reading {
	return s.workersOf(&spec).pool.Reread(ctx, spec, run, failed)
}

// Sums returns short checksums of the programs and of a suite with its files, such as
// "1f0c22ab-90aa417d". Call it after Prepare or Simulate.
func (s *Simulator) Sums(of *suite.Suite) (string, error) {
	programs, text := sha256.New(), sha256.New()
	text.Write(bytes.Join(of.Sources, []byte{0}))
	spec := &sim.Spec{Engine: s.EngineFor(of)}
	s.mapPaths(spec, of)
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
	return fmt.Sprintf("%.4x-%.4x", programs.Sum(nil), text.Sum(nil)), errors.Join(errs...)
}

func addFile(sum hash.Hash, path string) error {
	data, err := os.ReadFile(path)
	sum.Write(data)
	return err
}

// CheckSums returns an error that says what differs from the program and the suite with these
// checksums.
func (s *Simulator) CheckSums(want string, of *suite.Suite) error {
	got, err := s.Sums(of)
	if err != nil || got == want {
		return err
	}
	program, text, ok := strings.Cut(want, "-")
	if !ok || len(want) != len(got) {
		return fmt.Errorf("invalid checksum pair %q; example: %s", want, got)
	}
	var other []string
	if !strings.HasPrefix(got, program+"-") {
		other = append(other, strings.Join(append([]string{"this program"}, slices.Compact(of.Programs())...), " or "))
	}
	if !strings.HasSuffix(got, "-"+text) {
		name := of.File
		if slices.Contains(of.Needs, suite.CanFiles) {
			name += " or a file it references"
		}
		other = append(other, name)
	}
	return fmt.Errorf("changed since the original run: %s; rerun the suite to get a new command", strings.Join(other, ", "))
}
