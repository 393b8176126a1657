//go:build wasip1

// This file is added to Go's package runtime. It lets a program read its clock without calling the host,
// which would take most of the time of a loop around time.Now. See edits.go for the callers.

package runtime

import "unsafe"

//go:wasmimport machine clock
//go:noescape
func hostClock(clock unsafe.Pointer) int32

// lentClock is the time of the world, in nanoseconds. The host lends it when the program reads its clock,
// and takes it back at the program's next system call.
var lentClock struct {
	now    int64 // 0 while the host has the clock
	tick   int64 // the time that a read takes
	toWall int64 // the difference to the wall clock
}

func init() { hostClock(unsafe.Pointer(&lentClock)) }

// machineNow returns the monotonic time, or 0 if only the host knows it.
func machineNow() int64 {
	if lentClock.now != 0 {
		lentClock.now += lentClock.tick
	}
	return lentClock.now
}
