package interp

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/suite"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// runRepeat runs the steps several times. Without KeepGoing, it stops after the first failure.
func (f *stepRunner) runRepeat(ctx context.Context, a *suite.Repeat, body []*suite.Step) bool {
	times, err := a.Times.Bind(f.vars)
	if err != nil {
		return f.end(ctx, err)
	}
	jobs := len(*f.jobs)
	good := f.repeatBody(ctx, a, body, times)
	ended := f.rec
	ended.Status, ended.Duration = record.Failed, f.coord.Now()-f.rec.Start
	if good && ctx.Err() == nil {
		ended.Status = record.Passed
	}
	if len(*f.jobs) > jobs {
		ended.Text += "  (background steps may still be running)"
	}
	f.write(record.Change{Repeated: &ended})
	return good
}

// repeatBody runs the rounds of a "repeat" block, and reports whether all passed. It also stops at
// the limit on the steps of a run. If the block has a variable, that holds the number of the round.
func (f *stepRunner) repeatBody(ctx context.Context, a *suite.Repeat, body []*suite.Step, times int) bool {
	good := true
	for n := 1; n <= times && !skipsRemaining(ctx, good) && f.coord.stepsRun.Load() <= f.coord.maxRuns(); n++ {
		in := f.nested()
		round := fmt.Sprintf("%d/%d", n, times)
		if a.As != "" {
			round = a.As + "=" + round
			in.vars = words.With(f.vars, a.As, strconv.Itoa(n))
		}
		in.round = strings.TrimSpace(in.round + " " + round)
		good = in.steps(ctx, body) && good
		f.lastPeers = in.lastPeers
		if !good && !f.keepGoing {
			return false
		}
	}
	return good
}
