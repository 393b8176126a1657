//go:build !peerlab_guest

package coordinator

import (
	"context"
	"errors"
	"io"
)

// runMachines is in host.go. Few processes need it, so most programs are built without: see package
// internal/sim/guest.
func runMachines(context.Context, io.Reader, io.Writer, string, string) error {
	return errors.New("this program was built without the tag peerlab_guest, so it cannot run simulated machines")
}
