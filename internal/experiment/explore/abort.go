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
func (e *explorer) aborted(run *record.Run, broke *sim.AbortError) *Group {
	if run != nil {
		if g := firstFailure(run, e.cfg.Suite.File); g != nil && g.Result == record.CheckViolated {
			g.Details = slices.Concat([]string{"later, " + simulationAborted + ": " + broke.Why}, g.Details, abortStacks(broke))
			return g
		}
	}
	problem := record.Problem{Text: broke.Why, FailureKind: broke.Kind(e.cfg.Suite.Peers)}
	g := newGroup(run, problem.Step(), "")
	g.Why, g.Details = simulationAborted, withUnsupportedCalls(run, strings.Split(broke.Stacks, "\n"))
	g.transient = !broke.Crashed()
	return g
}

// abortStacks returns the stacks of an abort with a label, without the output before them.
func abortStacks(broke *sim.AbortError) (lines []string) {
	stacks := broke.Stacks
	if _, after, found := strings.Cut(stacks, broke.Why+"\n"); found {
		stacks = after
	}
	for line := range strings.Lines(strings.TrimSpace(stacks)) {
		lines = append(lines, "abort   "+strings.TrimSuffix(line, "\n"))
	}
	return lines
}
