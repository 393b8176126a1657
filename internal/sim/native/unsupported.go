//go:build !linux || !amd64

package native

import (
	"fmt"
	"runtime"

	"peerlab.example/peerlab/internal/sim/machine"
)

// Check returns why this computer cannot run native machines.
func Check() error {
	return fmt.Errorf("native machines need linux/amd64, but this is %s/%s", runtime.GOOS, runtime.GOARCH)
}

// Instance must not be called, because Check fails.
func (*Program) Instance(*machine.Process) machine.Instance { panic(Check()) }

// ClaimCore does nothing.
func ClaimCore() {}
