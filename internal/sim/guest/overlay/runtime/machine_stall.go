//go:build wasip1

// This file is added to Go's package runtime. It implements the guest's side of the fault "stall",
// which pauses a goroutine at a site: before a lock, a sync or a change of a file. The host decides
// where and for how long; see machine.Stalls.

package runtime

import (
	"internal/runtime/sys"
	"unsafe"
)

//go:wasmimport machine stall
//go:noescape
func hostStall(goroutine, visits uint64, call int32, calls unsafe.Pointer, count int32, out unsafe.Pointer) int32

// visits counts how often goroutines have reached each site. A stack trace would be too slow, so a
// site is identified by the goroutine's first function and the depth of its stack.
var visits [1 << 12]uint32

// machineLock is called before a goroutine takes a lock.
//
//go:linkname machineLock
func machineLock() { machineStallSite(0) }

// machineStallSite is called wherever a goroutine can stall. call is an index of
// machine.StallCalls.
//
//go:linkname machineStallSite
func machineStallSite(call int32) {
	gp := getg()
	depth := gp.stack.hi - sys.GetCallerSP()
	count := &visits[uint64(gp.startpc+depth)*golden>>52]
	if *count++; order.stalls != 0 && canSwitch(gp) {
		gp.stall(*count, call)
	}
}

// stall sleeps for as long as the host says.
func (gp *g) stall(visits uint32, call int32) {
	var calls [24]uintptr
	count := callers(1, calls[:])
	for {
		var pause int64
		hostStall(gp.goid, uint64(visits), call, unsafe.Pointer(&calls), int32(count), unsafe.Pointer(&pause))
		if pause == 0 {
			return
		}
		timeSleep(pause)
	}
}
