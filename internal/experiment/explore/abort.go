package explore

import (
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/sim"
)

// A simulation can abort before its run ends, for example because it crashes or hangs. This file
// turns such an abort into a Group, the type under which a search collects the seeds that fail in
// the same way.

// simulationAborted is the Why of a group whose simulations did not reach the end of the run.
const simulationAborted = "the simulation aborted"

// aborted returns the failure of a run that did not reach its end. If a check had already failed
// before the abort, that is the failure, because peers often hang or crash during the teardown
// after one. run may be nil.
func (e *explorer) aborted(run *record.Run, abort *sim.AbortError) *Group {
	if run != nil {
		if g := firstFailure(run, e.cfg.Suite.File); g != nil && g.Result == record.CheckViolated {
			g.Details = slices.Concat([]string{"later, " + simulationAborted + ": " + abort.Why}, g.Details, abortStacks(abort))
			return g
		}
	}
	problem := record.Problem{Text: abort.Why, FailureKind: abort.Kind(e.cfg.Suite.Peers)}
	g := newGroup(run, problem.Step(), "")
	g.Why, g.Details = simulationAborted, withUnsupportedCalls(run, strings.Split(abort.Stacks, "\n"))
	// An abort that is no crash may be due to the machine, so a resumed search runs this seed
	// again.
	g.transient = !abort.Crashed()
	return g
}

// abortStacks returns the goroutine stacks of an abort as report lines, each with the prefix
// "abort". It drops the output that precedes them.
func abortStacks(abort *sim.AbortError) (lines []string) {
	stacks := abort.Stacks
	if _, after, found := strings.Cut(stacks, abort.Why+"\n"); found {
		stacks = after
	}
	for line := range strings.Lines(strings.TrimSpace(stacks)) {
		lines = append(lines, "abort   "+strings.TrimSuffix(line, "\n"))
	}
	return lines
}
