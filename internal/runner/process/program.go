package process

import (
	"context"
	"fmt"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/runner"
	"peerlab.example/peerlab/internal/system/gobuild"
	"peerlab.example/peerlab/internal/system/proctree"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// Find returns an error if this system has no such program, or cannot build it.
func (Runner) Find(of *suite.Suite, path string) error { return runner.Find(of, path) }

// Settings says whether a program of a suite runs with the race detector.
func (Runner) Settings(of *suite.Suite) record.Settings {
	hasRace := func(path string) bool {
		if runner.IsSource(of, path) {
			return gobuild.RaceInFlags()
		}
		file, err := proctree.Locate(path)
		return err == nil && gobuild.ReadBinary(file).HasRace()
	}
	// If the peers run this very program, its own build counts too.
	inSelf := of.Program.IsOwn() && gobuild.Self().HasRace()
	return record.Settings{Race: inSelf || slices.ContainsFunc(of.Programs(), hasRace)}
}

// build builds the programs that are Go source.
func (all *Machines) build(ctx context.Context, programs []string) error {
	for _, path := range programs {
		if !runner.IsSource(all.job.Suite, path) || all.built[path] != "" {
			continue
		}
		source, err := filepath.Abs(path)
		if err != nil {
			return err
		}
		name := strings.TrimSuffix(filepath.Base(source), ".go")
		if runtime.GOOS == "windows" {
			name += ".exe"
		}
		// The file goes into the directory of a made-up peer. No real peer has a comma in its name.
		file := all.runDir.peerPath(fmt.Sprint(",built", len(all.built)), name)
		if err := runner.Build(ctx, all.job, path, gobuild.Target{}, file); err != nil {
			return err
		}
		all.built[path] = file
	}
	return nil
}

// rebuild replaces the files that build has made, and the copies of edited files. Running processes
// keep the old ones that they have open.
func (all *Machines) rebuild(ctx context.Context) error {
	for path, file := range all.built {
		if err := runner.Build(ctx, all.job, path, gobuild.Target{}, file); err != nil {
			return err
		}
	}
	return all.updateCopies()
}
