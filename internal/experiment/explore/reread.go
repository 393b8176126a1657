package explore

import (
	"context"
	"slices"

	"peerlab.example/peerlab/internal/record"
)

// rereadAll adds the states during the faults to the sample of each failure.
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
