package explore

import (
	"errors"
	"os"
	"slices"
	"strings"
	"syscall"

	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/record"
)

// If the real disk of this machine fills up, runs fail through no fault of the program. A resumed
// search must run those seeds again, so this file recognizes such failures.

// checkTempSpace returns an error if the disk with the peers' directories is full.
func checkTempSpace() error {
	// The run has freed its files by now, so even a full disk has some room. Try to write this
	// much.
	const margin = 1 << 20
	file, err := os.CreateTemp("", "peerlab-space-")
	if err == nil {
		_, err = file.Write(make([]byte, margin))
		err = errors.Join(err, file.Close(), os.Remove(file.Name()))
	}
	if errors.Is(err, syscall.ENOSPC) {
		return err
	}
	return nil
}

// ranOutOfSpace reports whether a failure quotes the system's error for a full disk, although the suite has
// injected no disk fault. The errors of peers reach the coordinator only as text.
func (g *Group) ranOutOfSpace() bool {
	injected := func(e record.Event) bool { return e.GetFault().GetKind() == event.Disk }
	text := strings.ToLower(g.Text + g.Why + strings.Join(g.Details, "\n"))
	return strings.Contains(text, syscall.ENOSPC.Error()) && (g.Run == nil || !slices.ContainsFunc(g.Run.Events, injected))
}
