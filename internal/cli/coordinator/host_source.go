//go:build peerlab_never

package coordinator

// No build has this file. The import makes "go mod vendor" copy the program that runs machines.
import _ "peerlab.example/peerlab/internal/sim/host/worker"
