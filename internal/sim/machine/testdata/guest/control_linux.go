package main

import (
	"runtime"
	"syscall"
	"unsafe"
)

func hostControl(op int32, name, _ string) int32 {
	answer, _, _ := syscall.Syscall(runtime.SysControl, uintptr(op), uintptr(unsafe.Pointer(unsafe.StringData(name))), uintptr(len(name)))
	return int32(answer)
}
