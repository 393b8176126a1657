package coordinator

import (
	"fmt"
	"slices"
	"strconv"

	"peerlab.example/peerlab/internal/chaos"
	"peerlab.example/peerlab/internal/experiment/explore"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
)

// This file prints one failure that "peerlab explore" has found: its faults, its evidence, and the
// commands that reproduce it. An explore.Group holds all seeds that failed in the same way. Its
// Shrunk field is the result of shrinking, which removes as many of the random faults as it can.
// The remaining faults are written to a new suite, the reproducer. Shrunk.Repeats says that a run
// of the reproducer has failed in the same way. Shrunk.From is the number of faults before
// shrinking, and Shrunk.Origin the seed with which it began. Shrunk.Seed is the reproducer's seed.
// Shrunk.Needs is the mildest class of faults that shows the failure, such as a graceful stop.

// showFailure writes the reproducer of a failure, and prints the failure under a title.
func (f *exploreCommand) showFailure(title string, failure *searchFailure) error {
	g := failure.group
	cause, evidence := f.causeLines(g), indent("    ", briefReasons(g))
	next, err := f.nextSteps(failure)
	failure.advice = slices.Concat(cause, next)
	if len(cause) > 0 && len(evidence) > 0 {
		cause = append(cause, fmt.Sprintf("in seed %d:", g.SampleSeed()))
	}
	f.print(slices.Concat([]string{"", title + ": " + g.What}, indent("  ", cause), evidence, indent("  ", next)))
	return err
}

// failureReasons returns why a group of seeds failed, followed by at most this many lines of
// details.
func failureReasons(g *explore.Group, details int) []string {
	lines := append([]string{g.Why}, phrase.FirstLines(g.Details, details)...)
	return slices.DeleteFunc(lines, func(line string) bool { return line == "" })
}

// faultClassNames describes the classes of faults.
var faultClassNames = map[chaos.Class]string{
	chaos.NetworkFault: "network or timing, without a restart",
	chaos.GracefulStop: "graceful stop",
	chaos.ProcessKill:  "process kill",
	chaos.PowerLoss:    "power loss",
	chaos.DiskFault:    "disk",
}

// causeLines says which faults a failure needs, or why that is not known.
func (f *exploreCommand) causeLines(g *explore.Group) (lines []string) {
	fromIncludedFile := func(fault record.TimedFault) bool { return fault.File != "" }
	moves := func(fault record.TimedFault) bool { return fault.Fault.Moves }
	switch s := g.Shrunk; {
	case g.Result == record.Inconclusive: // it is never shrunk
	case s == nil && len(f.explore.Suite.Chaos) > 0 && g.Run != nil && slices.ContainsFunc(g.Run.TimedFaults, fromIncludedFile):
		lines = []string{`to shrink the fault schedule, move "lab chaos" or "lab churn" from the included file into the suite`}
	case s == nil: // there were no random faults to shrink
	case s.Unfinished && !s.Repeats:
		lines = []string{phrase.Counted(s.From, "fault line") + ", not shrunk; to shrink them, " + f.longerShrinkHint(s)}
	case len(s.Faults) == 0:
		lines = []string{"also fails without faults"}
	default:
		lines = f.faultLines(s)
		if class, known := faultClassNames[s.Needs]; known {
			lines = append(lines, "mildest fault: "+class)
		}
		needsMove := s.Repeats && !s.Unfinished && slices.ContainsFunc(s.Faults, moves)
		if needsMove && f.explore.Suite.MoveHint() != "" {
			lines = append(lines, "it needs a move; "+f.explore.Suite.MoveHint())
		}
	}
	// ClassesLeft means that time ran out before all classes of faults were tried. If shrinking is
	// unfinished too, a line above already asks for more time.
	if g.ClassesLeft && (g.Shrunk == nil || !g.Shrunk.Unfinished) {
		lines = append(lines, "other faults may cause it too; to try them, use a longer --shrink")
	}
	return lines
}

// nextSteps writes the reproducer suite of a failure. It returns the lines to print: the failing
// seeds, the path of the suite, and the commands that reproduce the run whose evidence was shown.
func (f *exploreCommand) nextSteps(failure *searchFailure) (lines []string, err error) {
	g, file := failure.group, f.explore.Suite.File
	if len(failure.Seeds) > 1 {
		seeds := phrase.Each(failure.Seeds, func(seed uint64) string { return strconv.FormatUint(seed, 10) })
		lines = append(lines, "seeds "+phrase.JoinFirst(seeds, seedsShown, ", "))
	}
	// Write no reproducer if shrinking was cut short before any run had confirmed it.
	if s := g.Shrunk; s != nil && (s.Repeats || !s.Unfinished) {
		if err := writeReproducer(f.reproducerPath(s.Seed, s.Nth), s.File); err != nil {
			return lines, err // without the file, there is nothing to repeat
		}
		failure.Written = f.reproducerPath(s.Seed, s.Nth)
		lines = slices.Concat(lines, []string{"written: " + failure.Written}, f.flakinessNotes(s))
		if s.Repeats {
			file = failure.Written
		}
	}
	failure.reproduce = f.reproduceHints(g, g.SampleSeed(), file)
	return append(lines, failure.reproduce...), nil
}

// reproduceHints returns the lines with the commands that repeat and debug the failure of a seed.
// file is the suite of the search, or the shrunk one.
func (f *exploreCommand) reproduceHints(g *explore.Group, seed uint64, file string) []string {
	testSuite := *f.explore.Suite
	isOriginal := file == testSuite.File
	_, deterministic := f.ReproduceFlags()
	switch {
	// The faults come from --faults, a flag that "peerlab run" does not have.
	case f.explore.Chaos != "" && isOriginal:
		return append([]string{fmt.Sprintf("to repeat this run, explore only with --seeds %d..%[1]d", seed)},
			buildFlagsHint(f, &testSuite)...)
	case f.reproduceCommand != nil && isOriginal:
		return append([]string{"to repeat this run: " + f.reproduceCommand(seed)}, buildFlagsHint(f, &testSuite)...)
	case !deterministic || f.explore.Real:
		return []string{"to repeat the random choices: " + f.runLine(seed, file)}
	}
	if !isOriginal { // replace the main file, which is the first source, and keep the included ones
		reproducerText := g.Shrunk.File
		testSuite.File = file
		testSuite.Sources = slices.Concat([][]byte{reproducerText}, testSuite.Sources[1:])
	}
	at := g.FailedAt(seed)
	if g.Run != nil { // use the time of the run whose evidence is shown
		at = g.Run.FailureTime()
	}
	return reproduceLines(f, f.runnerSetup(), &testSuite, seed, at, g.Run)
}

// flakinessNotes warns that a reproducer for real peers can pass although the bug is still there.
func (f *exploreCommand) flakinessNotes(s *explore.Shrunk) (lines []string) {
	if s.Tried > 0 {
		lines = append(lines, fmt.Sprintf("reproduced in %d of %s", s.Confirmed, phrase.Counted(s.Tried, "run")),
			"real runs can miss the bug; to confirm a fix, explore your original suite again")
	}
	return lines
}

// longerShrinkHint says how to give shrinking more time.
func (f *exploreCommand) longerShrinkHint(s *explore.Shrunk) string {
	if f.merge != "" {
		return "merge again with --shrink 1h"
	}
	return fmt.Sprintf("explore again with --seeds %d..%[1]d --shrink 1h", s.Origin)
}

// faultLines lists the faults of a failure, and says how far shrinking has come.
func (f *exploreCommand) faultLines(s *explore.Shrunk) []string {
	lines := []string{"with " + s.FaultCount() + ":"}
	lines = append(lines, indent("  ", phrase.FirstLines(phrase.Each(s.Faults, record.TimedFault.String), faultsShown))...)
	_, deterministic := f.ReproduceFlags()
	singleConfirmedFault := s.From <= 1 && s.Repeats // it needs no remark
	switch {
	case s.Unfinished:
		return append(lines, "shrinking has not finished; for more time, "+f.longerShrinkHint(s))
	case !deterministic && len(s.Faults) == s.From && !singleConfirmedFault:
		return append(lines, "no fault could be removed, because these runs are not deterministic")
	case !deterministic && len(s.Faults) > 1:
		return append(lines, "these runs are not deterministic, so fewer faults may be enough")
	case !s.Repeats:
		return append(lines, "this fault schedule has not reproduced the failure yet; explore it with other seeds")
	}
	return lines
}

// faultsShown is how many faults of a failure are printed. Its reproducer has all.
const faultsShown = 12

// detailsShown is how many lines of a crash are printed, and how many of any failure are in JUnit.
// Stack traces are long.
const detailsShown = 40

// seedsShown is how many seeds of a group are listed.
const seedsShown = 10
