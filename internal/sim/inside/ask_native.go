//go:build peerlab_native

package inside

import (
	"runtime"
	"syscall"
	"unsafe"

	"peerlab.example/peerlab/internal/sim"
)

// ask asks the host of this machine to do something.
func ask(what sim.Control, name, args string) int32 {
	n, a := unsafe.Pointer(unsafe.StringData(name)), unsafe.Pointer(unsafe.StringData(args))
	answer, _, _ := syscall.Syscall6(runtime.SysControl, uintptr(what), uintptr(n), uintptr(len(name)), uintptr(a), uintptr(len(args)), 0)
	return int32(answer)
}
