//go:build !peerlab_guest

package coordinator

import (
	"context"
	"errors"
	"io"
)

// runMachines is a stub for the worker process that runs simulated machines in WebAssembly. The
// real one needs the tag peerlab_guest. Few processes need that code, so most programs are built
// without it, and package internal/sim/guest builds a separate worker on demand.
func runMachines(context.Context, io.Reader, io.Writer, string, string) error {
	return errors.New("this program was built without the tag peerlab_guest, so it cannot run simulated machines")
}
