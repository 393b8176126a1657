//go:build !linux || !amd64

package traced

import (
	"peerlab.example/peerlab/internal/sim/machine"
	"peerlab.example/peerlab/internal/sim/native"
)

// Instance must not be called, because native.Check fails.
func (*Program) Instance(*machine.Process) machine.Instance { panic(native.Check()) }
