package interp

import (
	"context"
	"fmt"

	"peerlab.example/peerlab/internal/lib/sleep"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// run executes the action of one step of a suite, such as a command, an expectation or a fault. The
// caller has already substituted the variables, so the field V of each argument holds its value.
func (f *stepRunner) run(ctx context.Context, action any) error { //nolint:funlen // one case for each step
	switch a := action.(type) {
	case *suite.Add:
		return f.runAdd(ctx, a)
	case *suite.Barrier:
		return f.runBarrier(ctx, a)
	case *suite.Bootstrap:
		return f.runBootstrap(ctx, a)
	case *suite.Capture:
		return f.runCapture(ctx, a)
	case *suite.Change:
		return f.runChange(ctx, a)
	case *suite.Chaos:
		return f.runChaos(ctx, a)
	case *suite.Churn:
		return f.runChurn(ctx, a)
	case *suite.Command:
		return f.runCommand(ctx, a)
	case *suite.CommandWorkload:
		return f.runCommandWorkload(ctx, a)
	case *suite.Expect:
		return f.runExpect(ctx, a)
	case *suite.ExpectAgain:
		return f.runExpectAgain(ctx, a)
	case *suite.ExpectMeasure:
		return f.runExpectMeasure(ctx, a)
	case *suite.ExpectRule:
		return f.runExpectRule(ctx, a)
	case *suite.ExpectValue:
		return f.runExpectValue(a)
	case *suite.Fault:
		return f.runFault(ctx, a)
	case *suite.Faults:
		return f.runFaults(ctx, a)
	case *suite.Filters:
		return f.runFilters(a)
	case *suite.Graph:
		return f.runGraph(ctx, a)
	case *suite.Heal:
		return f.coord.faults.Heal(ctx, a.Links.V)
	case *suite.HealFault:
		return f.runHealFault(ctx, a)
	case *suite.MeasureValue:
		return f.runMeasureValue(ctx, a)
	case *suite.Mix:
		return f.runMix(ctx, a)
	case *suite.Outage:
		return f.runOutage(ctx, a)
	case *suite.Rate:
		return f.runRate(ctx, a)
	case *suite.Retry:
		return f.runRetry(ctx, a)
	case *suite.Script:
		return f.runScript(ctx, a)
	case *suite.Set:
		return f.coord.set(a.Name, a.Value.V)
	case *suite.Sleep:
		return sleep.For(ctx, a.Length.V)
	case *suite.Sometimes:
		return f.runSometimes(ctx, a)
	case *suite.Wait:
		return f.runWait(ctx)
	case *suite.Workload:
		return f.runWorkload(ctx, a)
	}
	return fmt.Errorf("unsupported step type %T", action)
}
