package explore

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/chaos"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/sim"
)

// Findings are the results of an exploration.
type Findings struct {
	// First and Last are the first and the last seed that have begun. Complete is set unless a
	// failure, an error or an interruption has ended the search early.
	First, Last uint64
	Complete    bool
	// Runs is the number of seeds that ran, and Failed the number of those that failed.
	Runs, Failed int
	// Groups are the failures, the most frequent first.
	Groups []*Group
	// Inconclusive and Undecided count the runs without a violation in which a check had that
	// result. An inconclusive check was never exercised. An undecided one gave up, could not run,
	// or lacked events. WithoutVerdict groups these runs by that check.
	Inconclusive, Undecided int
	WithoutVerdict          []*Group
	// Sometimes has the lines "sometimes …" of the suite. It is empty if the search ended early.
	Sometimes []*Sometimes
	// Durations are the measured values and the waiting times of all runs that passed.
	Durations []Duration
	// Summaries has the runs of a study (see Config.Study), in the order of their seeds.
	Summaries []Summary
	// Virtual is the total virtual time of all simulations.
	Virtual time.Duration
	// Totals are those of all seeds. The runs of shrinking do not count.
	Totals Totals

	shard              *shardFile   // nil unless Config.Shard was set
	injected           []chaos.Kind // the kinds of faults that chaos has injected, sorted
	failedInconclusive int          // those of the Inconclusive runs that failed; see InconclusiveFailedRun
}

// OK reports whether the exploration has passed. Some runs may be inconclusive, but not all. An
// undecided run may hide a failure, so it does not pass.
func (f *Findings) OK() bool {
	return f.Failed == 0 && f.Undecided == 0 && f.Never() == 0 && (f.failedInconclusive == 0 || f.failedInconclusive < f.Runs)
}

// Failures returns the groups that keep the exploration from passing.
func (f *Findings) Failures() []*Group {
	allInconclusive := f.failedInconclusive > 0 && f.failedInconclusive == f.Runs
	return slices.DeleteFunc(slices.Concat(f.Groups, f.WithoutVerdict), func(g *Group) bool {
		return g.Result == record.Inconclusive && !allInconclusive
	})
}

// OftenInconclusive reports whether at least a fifth of the runs were inconclusive, but not all. If
// all were, the likely reason is a check that does not fit the suite, and not the faults of a seed.
func (f *Findings) OftenInconclusive() bool {
	return f.Inconclusive < f.Runs && 5*f.Inconclusive >= f.Runs
}

// InconclusiveFailedRun reports whether some run failed because a check was inconclusive. An
// inconclusive step does that, but a named invariant does not: it waits for a quiet period or a
// certain event, which other faults would not bring about.
func (f *Findings) InconclusiveFailedRun() bool { return f.failedInconclusive > 0 }

// Never returns how many lines "sometimes …" were true in no run.
func (f *Findings) Never() (n int) {
	for _, s := range f.Sometimes {
		if s.Runs == 0 {
			n++
		}
	}
	return n
}

// Sometimes is a line "sometimes …", which must be true in at least one run of a search. Runs
// counts the runs in which it was.
type Sometimes struct {
	record.Place
	Text string `json:"text"`
	Runs int    `json:"runs"`
}

// count notes which lines "sometimes …" were true in a run.
func (f *Findings) count(r *record.Run) {
	counted := map[*Sometimes]bool{} // a line may run several times
	for _, s := range r.Steps {
		// A step that its condition skips has the reason in Err. It is skipped in every run.
		skippedByCondition := s.Status == record.Skipped && s.Err != ""
		if s.Kind != record.SometimesStep || skippedByCondition {
			continue
		}
		line := f.sometimes(record.Place{File: cmp.Or(s.File, r.File), Line: s.Line}, s.Text)
		if s.Seen && !counted[line] {
			counted[line] = true
			line.Runs++
		}
	}
}

// sometimes returns the entry of f.Sometimes for a line. It creates a missing entry.
func (f *Findings) sometimes(at record.Place, text string) *Sometimes {
	i := slices.IndexFunc(f.Sometimes, func(s *Sometimes) bool { return s.Place == at && s.Text == text })
	if i < 0 {
		i = len(f.Sometimes)
		f.Sometimes = append(f.Sometimes, &Sometimes{Place: at, Text: text})
	}
	return f.Sometimes[i]
}

// Group is a group of runs whose first failures have the same line and the same kind. Usually, that
// means one bug.
type Group struct {
	// Text is the step, invariant or problem that failed first, and Place is its line. A problem,
	// such as a crash, has no line. What combines both into a title for reports.
	record.Place
	Text, What string
	Kind       record.FailureKind
	// Sample is the shrunk run, or else the one with the smallest seed.
	Sample
	Seeds []uint64
	// Result is never CheckPassed.
	Result record.Result
	// Shrunk is the failure reduced to the few faults that it needs. It is nil if the failure had
	// no random faults, or if its check was inconclusive.
	Shrunk *Shrunk
	// Harsher has the failures of this line and kind that need a harsher class of faults than
	// Shrunk does, such as a power loss instead of a graceful stop. There is one for each class,
	// with its own Sample and Shrunk. ClassesLeft is set if the time ended before all classes were
	// tried.
	Harsher     []*Group
	ClassesLeft bool

	smallestSeed uint64
	key          string        // tells failures apart, also in variants of the suite
	at           time.Duration // when the first run failed
	runs         []failedRun   // those with which shrinking may begin, the best first
	// transient is set if the machine may be the cause, so that a resumed search runs the seed
	// again.
	transient bool
}

// Sample is one run of a group.
type Sample struct {
	// Why and Details explain its failure.
	Why     string
	Details []string
	// ExitedAfterLoss is set if a program has exited without a stack trace, after it read a file that
	// a power loss had changed.
	ExitedAfterLoss bool
	// Run has the numbers of the lines in the original suite. If the simulation aborted, the record
	// has no end. After Merge, Run may be nil.
	Run *record.Run

	spec    *sim.Spec    // of Run, if it is from this process and complete
	variant suiteVariant // of that spec
}

// SampleSeed returns the seed of the Sample. If the shrunk suite has reproduced the failure, the
// Sample is a run of that suite.
func (g *Group) SampleSeed() uint64 {
	if g.Shrunk != nil && g.Shrunk.Repeats {
		return g.Shrunk.Seed
	}
	return g.Seeds[0]
}

// addToGroup adds the failure of a seed to its group, and returns that group. The first failure of
// its kind begins a new group.
func addToGroup(groups *[]*Group, seed uint64, failure *Group) *Group {
	failure.Seeds, failure.smallestSeed = []uint64{seed}, seed
	return joinGroup(groups, failure)
}

// joinGroup merges other into the group with the same key, and returns that group. If there is
// none, it appends other.
func joinGroup(groups *[]*Group, other *Group) *Group {
	i := slices.IndexFunc(*groups, func(g *Group) bool { return g.key == other.key })
	if i < 0 {
		*groups = append(*groups, other)
		return other
	}
	g := (*groups)[i]
	if other.smallestSeed < g.smallestSeed {
		g.takeSample(other)
		g.smallestSeed = other.smallestSeed
	}
	g.Seeds = append(g.Seeds, other.Seeds...)
	return g
}

// takeSample lets a group show the run of another one with the same key.
func (g *Group) takeSample(from *Group) {
	g.Sample = from.Sample
	if g.Line == 0 { // the text of a problem names the peer of its run
		g.Text, g.What = from.Text, from.What
	}
}

// firstFailure returns a new group for the first failure of a run, or nil if it has passed. An
// inconclusive or undecided check counts only if nothing was violated. file is the main file of the
// suite.
func firstFailure(r *record.Run, file string) *Group {
	inconclusive := slices.DeleteFunc(r.Results(), func(s record.Step) bool {
		return s.Result != record.Inconclusive || !s.Outside() // keeps only inconclusive invariants
	})
	all := append(r.Failures(), inconclusive...) // some invariants do not fail the run if they are Inconclusive
	for _, result := range []record.Result{record.CheckViolated, record.Undecided, record.Inconclusive} {
		for _, s := range all {
			if resultOf(s) == result {
				return newGroup(r, crashBehind(r, s), file)
			}
		}
	}
	return nil
}

// crashBehind returns the crash or panic that came just after a failed command, or else the failure
// itself. A client often notices a crash before the coordinator does, and its error is the same for
// all crashes.
func crashBehind(r *record.Run, failure record.Step) record.Step {
	const noticedWithin = time.Second
	isStep, isCheck := !failure.Outside(), failure.Result != ""
	if !isStep || isCheck {
		return failure
	}
	for _, p := range r.Problems {
		died := slices.ContainsFunc(r.Lives, func(l record.Life) bool { return l.End == "died" && l.To == p.At })
		if (died || p.FailureKind.IsPanic()) && p.At <= failure.Start+failure.Duration+noticedWithin {
			return p.Step()
		}
	}
	return failure
}

// resultOf returns the result of a failure. A failure without a verdict, such as a command, is
// CheckViolated.
func resultOf(s record.Step) record.Result {
	if s.Result == record.Inconclusive || s.Result == record.Undecided {
		return s.Result
	}
	return record.CheckViolated
}

// withUnsupportedCalls puts a line with the run's unsupported system calls before the details of
// its failure. It comes first because summaries truncate the details. r may be nil.
func withUnsupportedCalls(r *record.Run, details []string) []string {
	if r == nil || len(r.Unsupported()) == 0 {
		return details
	}
	calls := phrase.Each(r.Unsupported(), func(w record.Warning) string { return w.Topic })
	return append([]string{"missing on simulated machines, the latest first: " + strings.Join(calls, "; ")}, details...)
}

func exitedAfterLoss(failure record.Step) bool {
	// The details are the program's output, in which only the indentation marks a stack trace.
	isIndented := func(line string) bool { return strings.HasPrefix(line, " ") || strings.HasPrefix(line, "\t") }
	return failure.Line == 0 && len(failure.Disk) > 0 && !slices.ContainsFunc(failure.Details, isIndented)
}

func newGroup(r *record.Run, s record.Step, file string) *Group {
	result := resultOf(s)
	g := &Group{Text: s.Text, What: s.Text, Kind: s.FailureKind, Result: result, at: s.Start + s.Duration}
	g.Sample = Sample{Details: withUnsupportedCalls(r, s.Explained()), ExitedAfterLoss: exitedAfterLoss(s), Run: r}
	if s.Err != s.Text { // problems have no further reason
		g.Why = s.Err
	}
	if s.Line > 0 {
		g.Place = record.Place{File: cmp.Or(s.File, file), Line: s.Line}
		g.key = fmt.Sprintf("%s:%d: ", g.File, g.Line)
		g.What = g.key + s.Text
	} else if g.Kind == "" {
		g.key = s.Text
	}
	g.key += string(result) + " " + string(g.Kind)
	if result != record.CheckViolated {
		g.What += " has no verdict"
	}
	g.What = g.WithKind(g.What)
	return g
}

// WithKind adds the kind to a name of the group, to tell it from the other groups of its line.
func (g *Group) WithKind(name string) string {
	if g.Kind == "" {
		return name
	}
	return fmt.Sprintf("%s (%s)", name, g.Kind)
}
