package explore

import (
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/sim"
)

// simulationAborted is the Why of a group whose simulations did not reach the end of the run.
const simulationAborted = "the simulation aborted"

// aborted returns the group of a run that did not reach its end. The abort does not replace an earlier
// failure, because peers often hang or crash during the teardown after one. run may be nil.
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
	g.transient = !abort.Crashed()
	return g
}

// abortStacks returns the stacks of an abort with a label, without the output before them.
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
