//go:build wasip1

// This file is added to Go's package runtime. It lets the host count the goroutines of a program,
// and measure its live heap. See edits.go in package guest for the callers.

package runtime

import "unsafe"

//go:wasmimport machine usage
//go:noescape
func hostUsage(usage unsafe.Pointer) int32

//go:wasmimport machine weighed
func hostWeighed(heap uint64) int32

var usage struct {
	goroutines  uint64 // at the latest poll
	measureHeap uint64 // the host sets it in a copy of the program, which it then throws away
}

func init() { hostUsage(unsafe.Pointer(&usage)) }

// machinePoll is called before the program waits.
func machinePoll() { usage.goroutines = uint64(NumGoroutine()) }

// machineMeasureHeap is called whenever the scheduler looks for a goroutine. If the host asks for
// the size of the heap, it stops the program's goroutines for good, and starts a garbage
// collection.
//
//go:yeswritebarrierrec
func machineMeasureHeap() {
	if usage.measureHeap != 0 && !sched.disable.user {
		schedEnableUser(false)
		go machineCollect()
	}
}

// machineCollect collects the garbage, and reports the live heap to the host.
func machineCollect() {
	clearpools() // a sync.Pool keeps its items for one more collection
	GC()
	hostWeighed(gcController.heapMarked)
}
