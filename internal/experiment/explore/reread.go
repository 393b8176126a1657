package explore

import (
	"context"
	"slices"

	"peerlab.example/peerlab/internal/record"
)

// rereadAll improves the report of each failure. Each group of failures has one sample run. For its
// failed step, Config.Reread supplies further readings of the peers' states during the faults, and
// rereadAll adds them to the run and to the explanation.
func (e *explorer) rereadAll(ctx context.Context) {
	all := slices.Clone(e.found.Groups)
	for _, g := range e.found.Groups {
		all = append(all, g.Harsher...)
	}
	for _, g := range all {
		if g.spec == nil || g.Run == nil {
			continue
		}
		i := slices.IndexFunc(g.Run.Steps, func(s record.Step) bool { return s.Line == g.Line && s.Err == g.Why })
		if i < 0 {
			continue
		}
		failed := &g.Run.Steps[i]
		if more := e.cfg.Reread(ctx, *g.spec, g.Run, failed); len(more) > 0 {
			g.Run.AddReadings(*failed, more)
			g.Details = failed.Explained()
		}
	}
}
