//go:build wasip1

// This file is added to Go's package syscall. See machine_order.go in package runtime.

package syscall

import _ "unsafe" // for go:linkname

//go:linkname machineSwitch runtime.machineSwitch
func machineSwitch()

//go:linkname machineSync runtime.machineSync
func machineSync()
