//go:build wasip1

// This file is added to Go's package sync. See machine_stall.go in package runtime.

package sync

import _ "unsafe" // for go:linkname

//go:linkname machineLock runtime.machineLock
func machineLock()
