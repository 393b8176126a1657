//go:build peerlab_native

// This file is added to Go's package runtime. It shows the program to the host and to Go's tools,
// without any effect on the run.

package runtime

import (
	"internal/abi"
	"unsafe"
)

// nativeObey carries out Header.Order, if there is one. The program then exits.
func nativeObey() {
	gp, h := getg(), nativeHeader()
	order := h.Order
	if order == 0 {
		return
	}
	h.Order = 0
	gp.seeded.outside = true
	if raceenabled {
		raceacquire(unsafe.Pointer(&nativeBurst))
	}
	if order == OrderExit {
		runExitHooks(0)
	} else {
		nativeAsk(SysWeighed, &[6]uint64{nativeWeigh()})
	}
	exit(0)
}

// nativeListGoroutines carries out OrderList. Unlike SeededGroup.Goroutines, it neither allocates nor stops
// the world, so no other goroutine can run meanwhile.
func nativeListGoroutines() {
	h := nativeHeader()
	h.Order = 0
	forEachGRace(func(gp *g) {
		if status := readgstatus(gp); (status == _Gwaiting || status == _Grunnable) && !gp.waitsInPool() {
			var calls [32]uintptr
			nativeDescribe(h.Text[:], calls[:gcallers(gp, 0, calls[:])])
			nativeAsk(SysGoroutine, &[6]uint64{uint64(gp.seeded.started)})
		}
	})
}

// nativePools lists the stack of each sync.Pool.
var nativePools *nativePool

type nativePool struct {
	stack unsafe.Pointer // a weak pointer
	empty func(stack unsafe.Pointer)
	next  *nativePool
}

// NativeAddPool adds to nativePools.
//
//go:noinline
func NativeAddPool(stack unsafe.Pointer, empty func(unsafe.Pointer)) {
	nativePools = &nativePool{unsafe.Pointer(getOrAddWeakHandle(abi.Escape(stack))), empty, nativePools}
}

// nativeWeigh returns the live heap, without what only the seeded runtime keeps alive.
func nativeWeigh() uint64 {
	for seededKept = nil; nativePools != nil; nativePools = nativePools.next {
		if stack := internal_weak_runtime_makeStrongFromWeak(nativePools.stack); stack != nil {
			nativePools.empty(stack)
		}
	}
	GC()
	return gcController.heapMarked
}

// NativeCover gives the host the content of the two files of coverage.
//
//go:noinline
func NativeCover(hash, meta, counters []byte) {
	at := func(b []byte) uint64 { return uint64(uintptr(unsafe.Pointer(unsafe.SliceData(b)))) }
	nativeAsk(SysCover, &[6]uint64{at(hash), at(meta), uint64(len(meta)), at(counters), uint64(len(counters))})
}

// nativeShowStack describes the goroutine that a signal has interrupted, as sigprof would find it.
func nativeShowStack(c *sigctxt, gp *g) {
	var u unwinder
	var pcs [40]uintptr // machine.World.Progress chooses among them
	if caller := gp.m.curg; gp.m.incgo && caller != nil {
		u.initAt(caller.syscallpc, caller.syscallsp, 0, caller, unwindSilentErrors)
	} else {
		u.initAt(c.sigpc(), c.sigsp(), 0, gp, unwindSilentErrors|unwindTrap|unwindJumpStack)
	}
	if n := tracebackPCs(&u, 0, pcs[:]); n > 0 {
		nativeDescribe(nativeHeader().Stack[:], pcs[:n])
	}
}
