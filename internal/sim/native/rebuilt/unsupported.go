//go:build !linux || !amd64

package rebuilt

import (
	"peerlab.example/peerlab/internal/sim/machine"
	"peerlab.example/peerlab/internal/sim/native"
)

// Instance panics, because only linux/amd64 can run these programs. Callers first ask native.Check,
// which fails here.
func (*Program) Instance(*machine.Process) machine.Instance { panic(native.Check()) }
