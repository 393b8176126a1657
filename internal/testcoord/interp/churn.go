package interp

import (
	"context"

	"peerlab.example/peerlab/internal/chaos"
	"peerlab.example/peerlab/internal/testcoord/fault"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// runChurn runs a churn step, during which the peers after "at" leave and return at random times.
func (f *stepRunner) runChurn(ctx context.Context, a *suite.Churn) error {
	if a.At.V.Nobody() {
		return f.waitWithoutFaults(ctx, a.Span)
	}
	return f.runFaultSource(ctx, a.Span, suite.Limits{}, fault.Churn{
		Churn: chaos.Churn{Up: a.Up.V, Down: a.Down.V, Shape: a.Shape.V},
		Rand:  f.random("churn", a.Number), Targets: f.targets(a.At.V), Departure: a.Departure,
	})
}
