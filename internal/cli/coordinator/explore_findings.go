package coordinator

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/experiment/explore"
	"peerlab.example/peerlab/internal/lib/atomicfile"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/program"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// This file prints the results of "peerlab explore", which runs a suite with many seeds. For each
// failure that random faults caused, it also writes a reproducer: a copy of the suite that lists
// only the faults that the failure needs.

// reproducerPath returns the path of the reproducer for a seed, such as my.seed-7.lab. One seed can
// yield several reproducers. nth counts the earlier ones, so the second is my.seed-7-2.lab.
func (f *exploreCommand) reproducerPath(seed uint64, nth int) string {
	dir, base := filepath.Split(f.explore.Suite.File)
	name := fmt.Sprint(strings.TrimSuffix(base, filepath.Ext(base)), ".seed-", seed)
	if nth > 0 {
		name += fmt.Sprint("-", nth+1)
	}
	return filepath.Join(cmp.Or(f.out, dir), name+".lab")
}

// foundBy begins the comment in the first line of every reproducer. explore never replaces a file
// without this mark. The mark ends before the name of the command, because older releases wrote
// "coordinator explore" there.
const foundBy = "Found by: peerlab "

// isReproducer reports whether explore has written a suite.
func isReproducer(src []byte) bool { return strings.HasPrefix(string(src), "# "+foundBy) }

// reproducerHeader returns the first lines of a reproducer suite. They say where it comes from and
// how to run it, and set its base directory and its seed.
func (f *exploreCommand) reproducerHeader(seed uint64, nth int) []string {
	name := phrase.Clean(filepath.Base(f.explore.Suite.File))
	lines := []string{
		fmt.Sprintf("# %sexplore, in %s.", foundBy, name),
		"# Run it with: " + f.runLine(seed, f.reproducerPath(seed, nth)),
	}
	lines = append(lines, indent("# ", buildFlagsHint(f, f.explore.Suite))...)
	if paths := f.explore.Suite.PathsFrom(filepath.Dir(f.reproducerPath(seed, nth))); paths != "" {
		lines = append(lines, paths)
	}
	// Package labtest can replay only simulated runs of this program's own applications. Other runs
	// get a plain seed line, without the settings of the simulation.
	if f.explore.Real || f.explore.Suite.Program.Kind != program.Own {
		return append(lines, fmt.Sprint("seed ", seed))
	}
	return append(lines, suite.Replay{Fast: f.explore.Spec.Engine.Fast(), Latency: f.Latency}.SeedLine(seed))
}

// showFound names a new kind of failure at once, because the search may take long. Its evidence
// follows in the summary.
func (f *exploreCommand) showFound(g *explore.Group) {
	reasons := failureReasons(g, len(g.Details))
	firstReason := reasons[:min(1, len(reasons))]
	headline := fmt.Sprintf("seed %d fails: %s", g.Seeds[0], g.What)
	f.print(append([]string{headline}, indent("    ", firstReason)...))
}

// showSearched says that only the shrinking is left.
func (f *exploreCommand) showSearched(found *explore.Findings) {
	f.print([]string{fmt.Sprintf("searched %s; shrinking for at most %s, or until Ctrl-C",
		describeCounts(found), f.explore.Shrink)})
}

func indent(by string, lines []string) []string {
	return phrase.Each(lines, func(line string) string { return by + line })
}

// showFindings prints the results and writes the reproducers. If endedEarly is set, the summary
// must not claim that all seeds pass.
func (f *exploreCommand) showFindings(found *explore.Findings, endedEarly bool) (r *searchResult, err error) {
	r = newSearchResult(f.explore.Suite, found, endedEarly)
	r.Settings = settingsOf(f.chosenRunner(), f.explore.Suite)
	r.Settings.Deterministic = r.Settings.Deterministic && !found.Totals.Nondeterministic()
	if f.shard != "" && r.Verdict == "PASS" { // one shard has only some seeds, so only --merge may say PASS
		r.Verdict = "SHARD"
	}
	for _, g := range found.Failures() {
		failure := newSearchFailure(g)
		r.Failures = append(r.Failures, failure)
		count := fmt.Sprintf("%d of %s", len(g.Seeds), phrase.Counted(found.Runs, "seed"))
		err = errors.Join(err, f.showFailure(count, failure))
		for _, harsher := range failure.Harsher { // such as a power loss instead of a graceful stop
			err = errors.Join(err, f.showFailure("also with harsher faults", harsher))
		}
	}
	f.showDurations(found.Durations)
	for _, s := range found.Sometimes {
		f.print([]string{fmt.Sprintf("true in %d of %s: %s:%d: %s",
			s.Runs, phrase.Counted(found.Runs, "seed"), s.File, s.Line, s.Text)})
	}
	f.showTotals(found)
	if found.OftenInconclusive() {
		_, _ = fmt.Fprintf(f.std.Out, "warning: %d%% of the seeds were inconclusive; %s\n",
			100*found.Inconclusive/found.Runs, f.inconclusiveAdvice(found))
	}
	sharded := f.shard != "" || f.merge != "" || f.pods != 0
	if f.explore.For > 0 && found.Complete && !sharded { // shards skip some seeds
		_, _ = fmt.Fprintf(f.std.Out, "to search the same seeds again, replace --for with --seeds %d..%d\n",
			found.First, found.Last)
	}
	ran := phrase.Duration(found.Virtual) + " of virtual time"
	if f.explore.Real { // Virtual then holds real time
		ran = phrase.Duration(found.Virtual) + " of runs"
	}
	r.summary = fmt.Sprintf("%s %s  %s, %s in %s",
		r.Verdict, r.Suite, describeCounts(found), ran, phrase.Duration(time.Since(f.began)))
	if line := found.NotInjected(f.explore.Suite); line != "" && r.Verdict == "PASS" {
		f.print([]string{line})
	}
	f.printEngine(r.Settings)
	if line := found.Totals.Untested(); line != "" && r.Verdict == "PASS" {
		f.print([]string{line})
	}
	f.print([]string{r.summary})
	return r, err
}

// describeCounts says how many seeds have run, and with which results.
func describeCounts(found *explore.Findings) string {
	line := phrase.Counted(found.Runs, "seed")
	if found.Failed > 0 {
		line += fmt.Sprintf(", %d failed in %s", found.Failed, phrase.Counted(len(found.Groups), "way"))
	}
	if found.Inconclusive > 0 {
		line += fmt.Sprintf(", %d with nothing to judge", found.Inconclusive)
	}
	if found.Undecided > 0 {
		line += fmt.Sprintf(", %d undecided", found.Undecided)
	}
	if n := found.Never(); n > 0 {
		line += fmt.Sprintf(", %s never true", phrase.Counted(n, "line"))
	}
	return line
}

// inconclusiveAdvice says what to do when many seeds were inconclusive.
func (f *exploreCommand) inconclusiveAdvice(found *explore.Findings) string {
	// Changing the faults helps only if an inconclusive check has made a run fail.
	if len(f.explore.Suite.Chaos) == 0 || !found.InconclusiveFailedRun() {
		return "coverage is lower than the seed count suggests"
	}
	return `if the faults prevent progress, run chaos for longer, or limit it with "longest" or "at most 1 down"`
}

// writeReproducer writes a suite. It only replaces files that explore has written.
func writeReproducer(file string, src []byte) error {
	before, err := os.ReadFile(file)
	if err == nil && !isReproducer(before) {
		return fmt.Errorf("%s already exists and was not generated by \"explore\"; choose another directory with --out", file)
	}
	const syncToDisk = false
	if err := atomicfile.Write(file, 0o644, syncToDisk, src); err != nil {
		return fmt.Errorf("%s: %w", file, atomicfile.Reason(err))
	}
	return nil
}

// showDurations prints a table with statistics of what the passing runs have measured.
func (f *exploreCommand) showDurations(all []explore.Duration) {
	if len(all) == 0 {
		return
	}
	const row = "%10s %10s %10s %10s %10s %7v  %s"
	lines := []string{"", fmt.Sprintf(row, "mean", "min", "p50", "p95", "max", "count", "in the seeds that passed")}
	for _, d := range all {
		if d.Role == record.Detail {
			continue
		}
		name, format := d.Title(d.Name), d.Format
		if d.Count == 0 {
			format = func(record.Number) string { return "-" }
		}
		if d.Missed > 0 { // infinite values, such as the delay of a message that never arrived
			meanOfSuccesses := d.Successful()
			name += fmt.Sprintf(", %d missed%s", d.Missed, meanOfSuccesses)
		}
		if d.Without > 0 {
			name += ", no value in " + phrase.Counted(d.Without, "seed")
		}
		lines = append(lines, fmt.Sprintf(row,
			format(d.Mean), format(d.Min), format(d.P50), format(d.P95), format(d.Max), d.Count, name))
	}
	f.print(append(lines, ""))
}
