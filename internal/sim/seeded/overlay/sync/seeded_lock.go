//go:build peerlab_seeded

// This file is added to Go's package sync. It tells the runtime which locks a goroutine holds, so
// that a killed peer releases them first. See runtime/seeded_shared.go. The wrappers exist because
// mutex.go and its neighbors do not import package runtime.

package sync

import (
	"runtime"
	"unsafe"
)

// beforeLock may let other goroutines run, and then counts m as held.
func (m *Mutex) beforeLock() { runtime.SeededBeforeLock(uintptr(unsafe.Pointer(m))) }

// afterTryLock counts a lock as held if ok is set, and returns ok.
func afterTryLock(ok bool) bool { return runtime.SeededAfterTryLock(ok) }

// afterUnlock counts a lock as released. The goroutine of a killed peer may stop here.
func afterUnlock() { runtime.SeededAfterUnlock() }

// inSharedGroup reports whether all peers share what the caller creates, as during init.
func inSharedGroup() bool { return runtime.SeededInSharedGroup() }

// beforeOnce hides the work of o from the run, until End is called on the result.
func (o *Once) beforeOnce() runtime.SeededOnceState {
	return runtime.SeededBeginOnce(unsafe.Pointer(o), o.shared)
}
