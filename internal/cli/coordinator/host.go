//go:build peerlab_guest

package coordinator

import "peerlab.example/peerlab/internal/sim/host"

// runMachines is the main function of a worker process, which runs simulated machines in
// WebAssembly. Only builds with the tag peerlab_guest contain it.
var runMachines = host.Work
