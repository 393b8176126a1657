package coordinator

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/atomicfile"
	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/explore"
	"peerlab.example/peerlab/internal/testcoord/record"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// This file shows the findings of "explore", and writes the suites that repeat them.

// file returns the path of the suite that reproduces the failure of a seed.
func (f *exploreFlags) file(seed uint64) string {
	dir, base := filepath.Split(f.explore.Suite.File)
	return filepath.Join(cmp.Or(f.out, dir), strings.TrimSuffix(base, filepath.Ext(base))+".seed-"+strconv.FormatUint(seed, 10)+".lab")
}

// foundBy marks the first line of the suites that explore writes. explore never replaces a file
// without this mark.
const foundBy = "Found by: peerlab coordinator explore"

// head returns the first lines of a suite that explore writes: its origin and its seed.
func (f *exploreFlags) head(seed uint64) []string {
	name := command.Clean(filepath.Base(f.explore.Suite.File))
	lines := []string{fmt.Sprintf("# %s, in %s. These faults are for seed %d.", foundBy, name, seed)}
	if f.explore.Suite.Seed == 0 {
		lines = append(lines, fmt.Sprint("seed ", seed))
	}
	return lines
}

// show prints the results and writes the suites. If cut is set, the search ended early, and show
// must not claim that all seeds pass.
func (f *exploreFlags) show(found *explore.Findings, cut bool) error {
	errs := command.Each(found.Groups, func(g *explore.Group) error { return f.showGroup(found, g) })
	for _, g := range found.Unjudged {
		if g.Result == record.Empty {
			f.showFailure(found, g)
		} else {
			errs = append(errs, f.showGroup(found, g))
		}
	}
	f.showDurations(found.Durations)
	for _, s := range found.Sometimes {
		_, _ = fmt.Fprintf(f.std.Out, "true in %d of %s: %s\n", s.Runs, command.Counted(found.Runs, "seed"), command.Clean(s.What))
	}
	if found.Starved() {
		_, _ = fmt.Fprintf(f.std.Out, "warning: %d%% of the seeds had nothing to judge; %s\n", 100*found.Empty/found.Runs, f.starvedAdvice())
	}
	line := fmt.Sprintf("%s %s  %s", verdict(!found.OK(), cut), command.Clean(f.explore.Suite.Name), command.Counted(found.Runs, "seed"))
	if found.Failed > 0 {
		line += fmt.Sprintf(", %d failed in %s", found.Failed, command.Counted(len(found.Groups), "way"))
	}
	if found.Empty > 0 {
		line += fmt.Sprintf(", %d with nothing to judge", found.Empty)
	}
	if found.Undecided > 0 {
		line += fmt.Sprintf(", %d undecided", found.Undecided)
	}
	if n := found.Never(); n > 0 {
		line += fmt.Sprintf(", %s never true", command.Counted(n, "line"))
	}
	_, _ = fmt.Fprintf(f.std.Out, "%s, %s of virtual time in %s\n", line, command.Duration(found.Virtual), command.Duration(time.Since(f.began)))
	return errors.Join(errs...)
}

// starvedAdvice says how more seeds can get a verdict.
func (f *exploreFlags) starvedAdvice() string {
	if len(f.explore.Suite.Chaos) == 0 {
		return "the search has tested less than it seems"
	}
	return `if the faults keep the program from working, let chaos last longer, or limit it with "longest" or "at most 1 down"`
}

func (f *exploreFlags) showFailure(found *explore.Findings, g *explore.Group) {
	out := f.std.Out
	_, _ = fmt.Fprintf(out, "\n%d of %s: %s\n", len(g.Seeds), command.Counted(found.Runs, "seed"), command.Clean(g.What))
	for _, line := range append([]string{g.Why}, record.FirstLines(g.Details, detailsShown)...) {
		if line != "" {
			_, _ = fmt.Fprintf(out, "    %s\n", command.Clean(line))
		}
	}
	seeds := command.Each(g.Seeds, func(seed uint64) string { return strconv.FormatUint(seed, 10) })
	_, _ = fmt.Fprintf(out, "  seeds %s\n", record.JoinFirst(seeds, seedsShown, ", "))
}

func (f *exploreFlags) showGroup(found *explore.Findings, g *explore.Group) error {
	f.showFailure(found, g)
	out, s := f.std.Out, g.Shrunk
	seed, file := g.Seeds[0], f.explore.Suite.File
	switch {
	case s == nil && slices.ContainsFunc(f.explore.Suite.Chaos, func(s *suite.Step) bool { return s.File != "" }):
		_, _ = fmt.Fprintf(out, "  to remove unnecessary faults, move \"lab chaos\" from the included file into the suite\n")
	case s == nil:
	case len(s.Faults) == 0:
		seed = s.Seed
		_, _ = fmt.Fprintf(out, "  also fails without faults\n")
	default:
		if s.Seed != seed {
			_, _ = fmt.Fprintf(out, "  the details are of seed %d\n", s.Seed)
		}
		f.showFaults(s)
		if err := writeFound(f.file(s.Seed), s.File); err != nil {
			return err // without the file, there is nothing to repeat
		}
		_, _ = fmt.Fprintf(out, "  written: %s\n", command.Clean(f.file(s.Seed)))
		if s.Repeats || f.explore.Chaos != "" {
			seed, file = s.Seed, f.file(s.Seed)
		}
	}
	line := again(f, &f.setup, seed, file)
	if f.repeat != nil && file == f.explore.Suite.File {
		line = command.Clean("to repeat this run: " + f.repeat(seed))
	}
	_, _ = fmt.Fprintf(out, "  %s\n", line)
	return nil
}

func (f *exploreFlags) showFaults(s *explore.Shrunk) {
	out := f.std.Out
	_, _ = fmt.Fprintf(out, "  with %s instead of %d:\n", command.Counted(len(s.Faults), "fault"), s.From)
	for _, line := range record.FirstLines(command.Each(s.Faults, record.TimedFault.String), faultsShown) {
		_, _ = fmt.Fprintf(out, "    %s\n", command.Clean(line))
	}
	_, exact := f.Again()
	switch {
	case !exact && len(s.Faults) == s.From && (s.From > 1 || !s.Repeats):
		_, _ = fmt.Fprintf(out, "  no fault could be removed, because --fast does not repeat its runs; explore without --fast\n")
	case !exact && len(s.Faults) > 1:
		_, _ = fmt.Fprintf(out, "  --fast does not repeat its runs; without it, fewer faults may be enough\n")
	case !s.Repeats:
		_, _ = fmt.Fprintf(out, "  no run with these plain lines has failed yet; explore them with other seeds\n")
	}
}

// faultsShown is how many faults of a failure are printed. The suite has all.
const faultsShown = 12

// detailsShown is how many lines of a failure are printed. Stack traces are long.
const detailsShown = 40

// seedsShown is how many seeds of a group are listed.
const seedsShown = 10

// writeFound writes a suite. It only replaces files that explore has written.
func writeFound(file string, src []byte) error {
	before, err := os.ReadFile(file)
	if err == nil && !strings.HasPrefix(string(before), "# "+foundBy) {
		return fmt.Errorf("%s exists, and explore did not write it; choose another folder with --out", file)
	}
	if err := atomicfile.Write(file, 0o644, false, src); err != nil {
		return fmt.Errorf("%s: %w", file, atomicfile.Reason(err))
	}
	return nil
}

func (f *exploreFlags) showDurations(all []record.Measure) {
	if len(all) == 0 {
		return
	}
	_, _ = fmt.Fprintf(f.std.Out, "\n%10s %10s %10s %7s\n", "p50", "p95", "max", "count")
	for _, d := range all {
		_, _ = fmt.Fprintf(f.std.Out, "%10s %10s %10s %7d  %s\n", d.Format(d.P50), d.Format(d.P95), d.Format(d.Max), len(d.Samples), command.Clean(d.Name))
	}
	_, _ = fmt.Fprintln(f.std.Out)
}
