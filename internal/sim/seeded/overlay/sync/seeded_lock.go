//go:build peerlab_seeded

// This file is added to Go's package sync.

package sync

import "runtime"

func seededLock() { runtime.SeededLock() }

// seededOnce hides the work of a Once from the run, until end is called. So it does not matter which
// goroutine is the first to fill a cache that the peers and the coordinator share.
func seededOnce() (end func()) {
	saved := runtime.SeededHide()
	return func() { runtime.SeededRestore(saved) }
}
