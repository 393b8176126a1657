//go:build peerlab_never

package coordinator

// This file is never compiled, because no build sets its tag. "go mod vendor" ignores tags, so this
// import makes it copy the source of the simulation's worker, which peerlab builds on demand.
import _ "peerlab.example/peerlab/internal/sim/host/worker"
