//go:build !peerlab_seeded

package labtest

import (
	"peerlab.example/peerlab/internal/cli/coordinator"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

func allRunners() []suite.Runner { return coordinator.Runners() }
