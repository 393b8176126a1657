package network

import "unsafe"

// hostDroppedBy returns the size of the JSON of the fault that has dropped the latest packet from a port at
// once, or 0. It writes that JSON if it has room.
//
//go:wasmimport machine dropped_by
func hostDroppedBy(port uint32, buf unsafe.Pointer, room uint32) uint32
