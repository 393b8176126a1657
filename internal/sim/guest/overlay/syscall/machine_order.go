//go:build wasip1

// This file is added to Go's package syscall. See machine_order.go in package runtime.

package syscall

import _ "unsafe" // for go:linkname

//go:linkname machineSwitch runtime.machineSwitch
func machineSwitch()

//go:linkname machineSync runtime.machineSync
func machineSync()

//go:linkname machineSlowDisk runtime.machineSlowDisk
func machineSlowDisk(fd int, write bool)

//go:linkname machinePlace runtime.machinePlace
func machinePlace(call int32)

// The calls that change files. See calls in package machine.
const (
	MachineOpen = iota + 2
	MachineWrite
	MachineTruncate
	MachineRename
	MachineRemove
	MachineMkdir
	MachineLink
	MachineChmod
)

// MachineChange is called before each of them.
func MachineChange(call int32) { machinePlace(call) }
