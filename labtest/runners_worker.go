//go:build peerlab_seeded

package labtest

import "peerlab.example/peerlab/internal/testcoord/suite"

// allRunners returns nothing, so that a worker builds sooner. Only the test that starts it opens
// suites.
func allRunners() []suite.Runner { return nil }
