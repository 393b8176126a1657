package interp

import (
	"errors"
	"slices"

	"peerlab.example/peerlab/internal/testcoord/crew"
	"peerlab.example/peerlab/internal/testcoord/program"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

var errUnreachable = errors.New(`members behind a router are unreachable; to continue anyway, prefix the line with "?"`)

// joinsBehindRouter reports whether the step must pass, and makes peerlab's own program a member behind a
// router. Such a step fails, because all that follows would fail in less obvious ways.
func (f *stepRunner) joinsBehindRouter() bool {
	a, ok := f.step.Action.(suite.HasCommand)
	if !ok || f.coord.suite.Program.Kind != program.Own || !slices.ContainsFunc(f.names, f.coord.suite.HasRouter) {
		return false
	}
	return a.Sends().Mode == crew.MustPass && slices.Contains([]string{"init", "member join"}, a.Sends().Name)
}
