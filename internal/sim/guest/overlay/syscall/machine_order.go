//go:build wasip1

// This file is added to Go's package syscall. It lets syncs take time, and lets a goroutine stall
// before it changes a file. See machine_order.go and machine_stall.go in package runtime.

package syscall

import "unsafe"

//go:linkname machineSwitch runtime.machineSwitch
func machineSwitch()

//go:linkname machineSync runtime.machineSync
func machineSync()

//go:linkname machineSlowDisk runtime.machineSlowDisk
func machineSlowDisk(fd int)

//go:wasmimport machine pending_sync
//go:noescape
func hostPendingSync(fd int32, fromAndTo unsafe.Pointer) Errno

//go:wasmimport machine sync_range
func hostSyncRange(fd int32, from, to int64) Errno

// finishWrite takes the results of a write, and returns them. If the file has O_SYNC, it first
// syncs the written bytes.
func finishWrite(fd int, written size, errno Errno) (size, Errno) {
	var pending [2]int64
	if hostPendingSync(int32(fd), unsafe.Pointer(&pending)); pending[1] == 0 {
		return written, errno
	}
	machineSync()
	machineSlowDisk(fd)
	if errno := hostSyncRange(int32(fd), pending[0], pending[1]); errno != 0 {
		return 0, errno
	}
	return written, 0
}

//go:linkname machineStallSite runtime.machineStallSite
func machineStallSite(call int32)

// These are the calls that change files, as indexes of machine.StallCalls.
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
func MachineChange(call int32) { machineStallSite(call) }
