//go:build !peerlab_seeded

package labtest

import (
	"peerlab.example/peerlab/internal/cli/coordinator"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// allRunners describes the backends that can run peers, such as process and sim. The parser of
// suites needs their names for conditions such as "[sim]".
func allRunners() []suite.Runner { return coordinator.Runners() }
