//go:build wasip1

// This file is added to Go's package runtime. It lets the host pause a goroutine before a lock, a
// sync or a change of a file. The host decides everything; see stall.go in package machine.

package runtime

import (
	"internal/runtime/sys"
	"unsafe"
)

//go:wasmimport machine stall
//go:noescape
func hostStall(goroutine, visits uint64, call int32, calls unsafe.Pointer, count int32, out unsafe.Pointer) int32

// visits counts how often goroutines have come to each place. To be cheap, it tells places apart only
// by the goroutine's first function and the depth of its stack.
var visits [1 << 12]uint32

// machineLock is called before a goroutine takes a lock.
//
//go:linkname machineLock
func machineLock() { machinePlace(0) }

// machinePlace is called at each place where a goroutine can stall. call is an index of calls in
// package machine.
//
//go:linkname machinePlace
func machinePlace(call int32) {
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
