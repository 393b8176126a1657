package main

import (
	"time"
	"unsafe"
)

//go:linkname gopark runtime.gopark
func gopark(commit func(uintptr, unsafe.Pointer) bool, lock unsafe.Pointer, reason, traceReason uint8, skip int)

//go:linkname goready runtime.goready
func goready(g uintptr, skip int)

var parked uintptr

// checkPark waits as gVisor's netstack does, with the number that a select had in an older Go.
func checkPark() {
	const oldSelect = 9
	time.AfterFunc(time.Second, func() { goready(parked, 0) })
	gopark(func(g uintptr, _ unsafe.Pointer) bool { parked = g; return true }, nil, oldSelect, 0, 0)
}
