//go:build peerlab_seeded

// This file is added to Go's package sync. See runtime/seeded_shared.go.

package sync

import (
	"runtime"
	"unsafe"
)

func (m *Mutex) seededLock() { runtime.SeededLock(uintptr(unsafe.Pointer(m))) }

func seededLocked(ok bool) bool { return runtime.SeededLocked(ok) }
func seededUnlock()             { runtime.SeededUnlock() }
func seededShares() bool        { return runtime.SeededShares() }

func (o *Once) seededBegin() runtime.SeededOnceState {
	return runtime.SeededOnce(unsafe.Pointer(o), o.shared)
}
