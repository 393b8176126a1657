//go:build peerlab_seeded

package labtest

import "peerlab.example/peerlab/internal/testcoord/suite"

// allRunners is a stub for the worker, the build of the test binary that only simulates peers. The
// parent test process checks the suites, so the worker needs no list of runners, and builds faster
// without their packages.
func allRunners() []suite.Runner { return nil }
