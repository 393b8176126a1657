//go:build peerlab_guest

package coordinator

import "peerlab.example/peerlab/internal/sim/host"

// runMachines is the worker of the WebAssembly simulation.
var runMachines = host.Work
