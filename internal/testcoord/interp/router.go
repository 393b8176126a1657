package interp

import (
	"errors"
	"slices"

	"peerlab.example/peerlab/internal/testcoord/crew"
	"peerlab.example/peerlab/internal/testcoord/program"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

var errUnreachable = errors.New(`members behind a router are unreachable; to continue anyway, prefix the line with "?"`)

// joinsBehindRouter reports whether the current step makes peerlab's own program join a group from
// behind a NAT router, and is required to succeed. The other members cannot reach such a peer. The
// caller then fails this step, because the later ones would fail in less obvious ways.
func (f *stepRunner) joinsBehindRouter() bool {
	a, ok := f.step.Action.(suite.HasCommand)
	if !ok || f.coord.suite.Program.Kind != program.Own || !slices.ContainsFunc(f.names, f.coord.suite.HasRouter) {
		return false
	}
	return a.Sends().Mode == crew.MustPass && slices.Contains([]string{"init", "member join"}, a.Sends().Name)
}
