package explore

import (
	"context"
	"sync"

	"peerlab.example/peerlab/internal/record"
)

// For speed, a simulation can load its programs into "slots" of one address space, which they share
// with each other and with the simulator. So a failure could be an artifact of the simulation. This
// file reruns the sample of each failure, the one run that the report shows, with a real process
// for each program. sim.Pool does the same for runs that abort.

// repeatAll repeats the sample of each failure that the search reports.
func (e *explorer) repeatAll(ctx context.Context) {
	var all sync.WaitGroup
	for _, g := range e.found.Failures() {
		for _, one := range append([]*Group{g}, g.Harsher...) {
			all.Go(func() { e.repeat(ctx, one) })
		}
	}
	all.Wait()
}

// repeat reruns the sample of a group with real processes. If the outcome is the same, that run
// becomes the sample. Otherwise, it adds a warning.
func (e *explorer) repeat(ctx context.Context, g *Group) {
	if g.spec == nil || !g.spec.UsesSlots() {
		return
	}
	sum, failure := e.rerun(ctx, g, true)
	switch sum {
	case "": // the rerun could not start, or was interrupted
		return
	case outcomeSum(g.Run, g):
		g.takeSample(failure)
		return
	}
	warning := e.explainDifference(ctx, g, sum)
	if ctx.Err() != nil {
		return
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	e.found.Totals.addWarning(WarningSum{
		Place: g.Place, Text: g.Text, Kind: warning.Kind, Topic: warning.Topic, Count: 1, Runs: 1, Seed: g.spec.Seed, Example: warning.Text,
	})
}

// explainDifference returns the warning for a sample whose rerun with processes has another
// checksum. It blames peerlab only if both ways of running are deterministic by themselves.
// Otherwise, the program is nondeterministic.
func (e *explorer) explainDifference(ctx context.Context, g *Group, ofProcesses string) record.Warning {
	const rounds = 3 // a program that tosses a real coin gets through them in one of 64 cases
	for range rounds {
		withSlots, _ := e.rerun(ctx, g, false)
		withProcesses, _ := e.rerun(ctx, g, true)
		if withSlots != outcomeSum(g.Run, g) || withProcesses != ofProcesses {
			const text = `this run is not deterministic, so its seed may not reproduce the failure; "run --verify" shows the first difference`
			return record.Tolerated.At(nil, text).About(record.NotDeterministic)
		}
	}
	const text = "this failure may be false, because its run differs if each program gets a real process; " +
		"unless a program depends on memory addresses, that is a bug in peerlab, so please report it"
	return record.Unconfirmed.At(nil, text).About(record.OwnFault)
}

// rerun runs the sample of a group again. The checksum is "" if the run could not start or was interrupted.
func (e *explorer) rerun(ctx context.Context, g *Group, processes bool) (sum string, failure *Group) {
	spec := *g.spec
	spec.Processes = processes
	run, failure, _ := e.runSpec(ctx, spec, g.variant)
	if run == nil || ctx.Err() != nil {
		return "", nil
	}
	return outcomeSum(run, failure), failure
}

// outcomeSum returns a checksum of the times in a run, and of its failure, which may be nil. It
// leaves out texts, because they may contain memory addresses.
func outcomeSum(run *record.Run, failure *Group) string {
	if failure == nil {
		return checksum(run)
	}
	return checksum(run) + " " + failure.key
}
