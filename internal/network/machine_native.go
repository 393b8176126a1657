//go:build peerlab_native

package network

import (
	"runtime"
	"syscall"
	"unsafe"
)

// hostDroppedBy is described in machine_wasip1.go.
func hostDroppedBy(port uint32, buf unsafe.Pointer, room uint32) uint32 {
	size, _, _ := syscall.Syscall(runtime.SysDroppedBy, uintptr(port), uintptr(buf), uintptr(room))
	return uint32(size)
}
